package io.raftkv.kvserver.engine;

import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/**
 * Records that belong to a state, but to no database, such as the sessions of clients: a tree with their keys and values.
 *
 * <p>Threads: the loop of the shard.
 */
final class PageRecords {
    private final TreeEditor editor;
    private final TreeReader reader;
    private long root;

    PageRecords(Pages pages, long root) {
        editor = new TreeEditor(pages);
        reader = new TreeReader(pages);
        this.root = root;
    }

    long root() {
        return root;
    }

    void put(byte[] key, ByteBuffer value) {
        if (editor.find(root, key, key.length)) {
            editor.resize(value.remaining());
        } else {
            editor.insert(key, key.length, value.remaining());
        }
        value.get(editor.array(), editor.valueAt(), value.remaining());
        root = editor.root();
    }

    void remove(byte[] key) {
        if (editor.find(root, key, key.length)) {
            editor.remove();
            root = editor.root();
        }
    }

    /** Passes copies of all keys and values to {@code visitor}, in order. */
    void forEach(BiConsumer<byte[], byte[]> visitor) {
        long count = reader.count(root);
        for (long rank = 0; rank < count; rank++) {
            reader.at(root, rank);
            visitor.accept(reader.key(), reader.value());
        }
    }
}
