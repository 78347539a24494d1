package io.raftkv.net.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the parts of certificates and keys in DER (ITU-T X.690).
 *
 * <p>Threads: any; no state.
 */
final class Der {
    private static final int BOOLEAN = 0x01;
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OCTET_STRING = 0x04;
    private static final int NULL = 0x05;
    private static final int OBJECT_ID = 0x06;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int CONTEXT = 0x80;
    private static final int CONSTRUCTED = 0x20;

    /** Times from 2050 on have four digits for the year (RFC 5280, 4.1.2.5). */
    private static final Instant LONG_YEARS = Instant.parse("2050-01-01T00:00:00Z");

    private Der() {}

    private static byte[] item(int tag, byte[]... parts) {
        byte[] content = join(parts);
        int length = content.length;
        byte[] head;
        if (length < 0x80) {
            head = new byte[] {(byte) tag, (byte) length};
        } else if (length < 0x100) {
            head = new byte[] {(byte) tag, (byte) 0x81, (byte) length};
        } else if (length < 0x10000) {
            head = new byte[] {(byte) tag, (byte) 0x82, (byte) (length >> 8), (byte) length};
        } else {
            throw new IllegalArgumentException("a certificate or key has no part of " + length + " bytes");
        }
        return join(head, content);
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    static byte[] sequence(byte[]... items) {
        return item(SEQUENCE, items);
    }

    /** Encodes {@code [number] EXPLICIT}. */
    static byte[] explicit(int number, byte[] item) {
        return item(CONTEXT | CONSTRUCTED | number, item);
    }

    /** Encodes {@code [number] IMPLICIT} of a simple type. */
    static byte[] implicit(int number, byte[] content) {
        return item(CONTEXT | number, content);
    }

    /** Returns the item that a sequence has under {@code [number] EXPLICIT}; null if there is none, or the sequence is damaged. */
    static byte @Nullable [] findExplicit(byte[] sequence, int number) {
        try {
            ByteBuffer rest = ByteBuffer.wrap(contentOf(sequence));
            while (rest.hasRemaining()) {
                int tag = rest.get() & 0xFF;
                byte[] content = readContent(rest);
                if (tag == (CONTEXT | CONSTRUCTED | number)) {
                    return content;
                }
            }
            return null;
        } catch (BufferUnderflowException damaged) {
            return null;
        }
    }

    /** Returns an item without its tag and length. */
    static byte[] contentOf(byte[] item) {
        ByteBuffer in = ByteBuffer.wrap(item);
        in.get();
        return readContent(in);
    }

    /** Reads a length in one of the forms that {@link #item} writes, and that many bytes. */
    private static byte[] readContent(ByteBuffer in) {
        int first = in.get() & 0xFF;
        int length =
                switch (first) {
                    case 0x81 -> in.get() & 0xFF;
                    case 0x82 -> in.getShort() & 0xFFFF;
                    default -> first;
                };
        byte[] content = new byte[length];
        in.get(content);
        return content;
    }

    static byte[] nothing() {
        return item(NULL);
    }

    static byte[] yes() {
        return item(BOOLEAN, new byte[] {(byte) 0xFF});
    }

    static byte[] integer(BigInteger value) {
        return item(INTEGER, value.toByteArray());
    }

    static byte[] octets(byte[] content) {
        return item(OCTET_STRING, content);
    }

    /** Encodes whole bytes. */
    static byte[] bits(byte[] bytes) {
        return item(BIT_STRING, new byte[1], bytes);
    }

    /** Encodes the highest bits of one byte, without the zeros at the end. */
    static byte[] flags(int highBits) {
        return item(BIT_STRING, new byte[] {(byte) Integer.numberOfTrailingZeros(highBits), (byte) highBits});
    }

    static byte[] objectId(String dotted) {
        String[] numbers = dotted.split("\\.");
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(40 * Integer.parseInt(numbers[0]) + Integer.parseInt(numbers[1]));
        for (int i = 2; i < numbers.length; i++) {
            int number = Integer.parseInt(numbers[i]);
            int groups = Math.max(1, (38 - Integer.numberOfLeadingZeros(number)) / 7);
            for (int group = groups - 1; group >= 0; group--) {
                bytes.write(number >> 7 * group & 0x7F | (group > 0 ? 0x80 : 0));
            }
        }
        return item(OBJECT_ID, bytes.toByteArray());
    }

    static byte[] time(Instant time) {
        boolean isLong = !time.isBefore(LONG_YEARS);
        String text = DateTimeFormatter.ofPattern(isLong ? "yyyyMMddHHmmss'Z'" : "yyMMddHHmmss'Z'", Locale.ROOT)
                .withZone(ZoneOffset.UTC)
                .format(time);
        return item(isLong ? GENERALIZED_TIME : UTC_TIME, text.getBytes(StandardCharsets.US_ASCII));
    }
}
