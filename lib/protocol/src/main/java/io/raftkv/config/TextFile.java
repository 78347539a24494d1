package io.raftkv.config;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * Decodes files as editors save them.
 *
 * <p>Threads: any; no state.
 */
@Internal
public final class TextFile {
    private static final String BYTE_ORDER_MARK = "\ufeff";

    private TextFile() {}

    /**
     * Returns the text without a byte order mark. It is in UTF-8, unless it begins with the mark of UTF-16, as Windows PowerShell
     * writes it.
     */
    public static String decode(byte[] content) throws CharacterCodingException {
        int first = content.length < 2 ? 0 : ByteBuffer.wrap(content).getChar();
        Charset charset = first == 0xfeff || first == 0xfffe ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        // A decoder reports invalid bytes, which a constructor of String would replace.
        String text = charset.newDecoder().decode(ByteBuffer.wrap(content)).toString();
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }

    /** Returns whether a character looks like a space or like nothing, and is neither a space nor a tab. */
    public static boolean isInvisible(int character) {
        return character != ' ' && Character.isSpaceChar(character) || Character.getType(character) == Character.FORMAT;
    }

    /** Returns, for example, {@code U+00A0 (NO-BREAK SPACE)}. */
    public static String describe(int character) {
        return character == '\t' ? "a tab" : String.format("U+%04X (%s)", character, Character.getName(character));
    }
}
