package io.raftkv.transfer;

import io.raftkv.rdb.RdbException;
import io.raftkv.rdb.RdbReader;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Some RDB files as one source.
 *
 * <p>Threads: one.
 */
public record RdbFiles(String name, List<File> files) implements Source {
    /** Opens a file. */
    @FunctionalInterface
    public interface Opener {
        InputStream open() throws IOException;
    }

    /** @param rest receives the number of bytes behind the end of the RDB data */
    public record File(String name, long bytes, Opener opener, Rest rest) {
        /** Returns a file that has nothing behind its end. */
        public static File of(String name, long bytes, Opener opener) {
            return new File(name, bytes, opener, rest -> {
                if (rest > 0) {
                    throw new IOException(name + " has " + rest + " bytes behind its end");
                }
            });
        }

        /** Returns a file on this machine that has nothing behind its end. */
        public static File of(Path path) throws IOException {
            return of(path.toString(), Files.size(path), () -> Files.newInputStream(path));
        }
    }

    /** Receives the number of bytes behind the end of the RDB data. */
    @FunctionalInterface
    public interface Rest {
        void accept(long bytes) throws IOException;
    }

    @Override
    public void read(int partBytes, Visitor visitor, TransferProgress progress) throws IOException {
        double total = Math.max(1, files.stream().mapToLong(File::bytes).sum());
        long[] done = {0};
        for (File file : files) {
            try (InputStream in = counting(file.opener.open(), count -> {
                done[0] += count;
                progress.show(done[0] / total, done[0]);
            })) {
                try {
                    file.rest.accept(
                            RdbReader.read(in, partBytes, visitor.from(0)).transferTo(OutputStream.nullOutputStream()));
                } catch (RdbException e) {
                    in.transferTo(OutputStream.nullOutputStream()); // The opener may know a better reason at the end.
                    throw new IOException(file.name + ": " + e.getMessage(), e);
                }
            }
        }
    }

    private static InputStream counting(InputStream source, IntConsumer listener) {
        return new FilterInputStream(source) {
            @Override
            public int read(byte[] bytes, int from, int length) throws IOException {
                int count = super.read(bytes, from, length);
                listener.accept(Math.max(0, count));
                return count;
            }
        };
    }
}
