package io.raftkv.testkit;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * What a state machine of a release has done: its commands with their results, and its snapshot after the last one. Replicas of two
 * releases apply the same log during an upgrade, so every later build must get the same bytes.
 *
 * <p>Threads: immutable.
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record RecordedLog(List<Step> steps, byte[] snapshot) {
    /**
     * One log entry. The first step has the index 1.
     *
     * @param text describes the command in the message of a failed test
     */
    public record Step(String text, long timeMs, byte[] command, byte[] result) {}

    /** Reads a file of {@link #write}. */
    public static RecordedLog read(Path file) throws IOException {
        try (var in = new DataInputStream(new BufferedInputStream(new GZIPInputStream(Files.newInputStream(file))))) {
            List<Step> steps = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                steps.add(new Step(in.readUTF(), in.readLong(), bytes(in), bytes(in)));
            }
            return new RecordedLog(steps, bytes(in));
        }
    }

    private static byte[] bytes(DataInputStream in) throws IOException {
        return in.readNBytes(in.readInt());
    }

    /** Writes a new file. A record of a release is never replaced. */
    public void write(Path file) throws IOException {
        try (var out = new DataOutputStream(
                new GZIPOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW)))) {
            out.writeInt(steps.size());
            for (Step step : steps) {
                out.writeUTF(step.text);
                out.writeLong(step.timeMs);
                write(step.command, out);
                write(step.result, out);
            }
            write(snapshot, out);
        }
    }

    private static void write(byte[] bytes, DataOutputStream out) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }
}
