package io.raftkv.node;

import io.raftkv.config.Internal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/**
 * The place of the RDB file. The node decides what happens to the file that is there.
 *
 * <p>Threads: one, which may block; any for {@link #file}.
 */
@Internal
public interface SaveTarget {
    /** Returns the absolute path of {@code dbfilename}. */
    Path file();

    /** Returns a path beside the file, which no other process writes. */
    Path temporary();

    /** Returns whether the file exists, and the node has imported or written it. */
    boolean isKnown() throws IOException;

    /** Returns further fields for the head of a new file. */
    Map<String, String> facts() throws IOException;

    /** Syncs the complete temporary file, and lets it take the place of the file. */
    void replace() throws IOException;
}
