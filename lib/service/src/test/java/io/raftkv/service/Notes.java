package io.raftkv.service;

import io.raftkv.raft.EntryInfo;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A list of texts. The reply to a command is its position. Some commands and queries misbehave. */
final class Notes implements SmallServiceMachine<String, String, String> {
    static final Codec<String> STRICT = Codec.of(Notes::checked, bytes -> {
        String text = Codec.TEXT.decode(bytes);
        if (text.equals("malformed")) {
            throw new StackOverflowError("as asked");
        }
        return text;
    });
    static final Codecs<String, String, String> CODECS = new Codecs<>("notes", 1, STRICT, STRICT, STRICT);

    final List<String> notes = new CopyOnWriteArrayList<>();
    volatile Consumer<String> onApply = note -> {};
    volatile Runnable onRestore = () -> {};
    volatile boolean writesOldVersions;

    private static byte[] checked(String text) throws IOException {
        if (text.equals("unprintable")) {
            throw new IOException("as asked");
        }
        return Codec.TEXT.encode(text);
    }

    @Override
    public String apply(EntryInfo entry, String note) {
        onApply.accept(note);
        notes.add(note);
        return note.startsWith("reply ") ? query(note) : Integer.toString(notes.size());
    }

    @Override
    public String query(String query) {
        return switch (query) {
            case "count" -> Integer.toString(notes.size());
            case "all" -> String.join(",", notes);
            case "reply null" -> null;
            case "reply badly" -> "unprintable";
            default -> "x".repeat(Integer.parseInt(query.substring("reply ".length())));
        };
    }

    @Override
    public void save(DataOutputStream out) throws IOException {
        out.writeInt(notes.size());
        for (String note : notes) {
            out.writeInt(note.length());
            out.writeBytes(note);
        }
    }

    @Override
    public boolean saveAs(int version, DataOutputStream out) throws IOException {
        save(out);
        return writesOldVersions;
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        onRestore.run();
        List<String> loaded = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            loaded.add(Codec.TEXT.decode(in.readNBytes(in.readInt())));
        }
        notes.clear();
        notes.addAll(loaded);
    }
}
