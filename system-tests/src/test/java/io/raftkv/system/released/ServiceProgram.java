package io.raftkv.system.released;

import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftOptions;
import io.raftkv.service.Codec;
import io.raftkv.service.Codecs;
import io.raftkv.service.RaftService;
import io.raftkv.service.RaftServiceClient;
import io.raftkv.service.SmallServiceMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** A replicated sum. {@link #main} runs with the jars of a release, so this class may use only what release 0.4 has. */
final class ServiceProgram implements SmallServiceMachine<Long, String, Long> {
    static final long EXPORTED_SUM = 200;
    static final long SUM = 205;

    private static final Codecs<Long, String, Long> CODECS = new Codecs<>("sum", 3, Codec.LONG, Codec.TEXT, Codec.LONG);

    private long sum;

    /** Writes a folder with a snapshot, a log and an open session, and an export. Arguments: folder, export, address. */
    public static void main(String[] args) throws Exception {
        start(Path.of(args[0]), args[2]);
        var client = connect(args[2]);
        client.admin().found();
        for (long count = 1; count <= SUM; count++) {
            if (client.submit(1L).get() == EXPORTED_SUM) {
                client.admin().export(Path.of(args[1]));
            }
        }
        Runtime.getRuntime().halt(0); // As in a crash.
    }

    /** Runs a member. Arguments: folder, address. */
    static final class Member {
        private Member() {}

        public static void main(String[] args) throws Exception {
            try (RaftService member = start(Path.of(args[0]), args[1])) {
                member.awaitEnd();
            }
        }
    }

    /** Adds a member, and then the number 1. Arguments: the addresses of the service, that of the member. */
    static final class Operator {
        private Operator() {}

        public static void main(String[] args) throws Exception {
            try (var client = connect(args[0])) {
                client.admin().add(args[1]);
                System.out.println("sum " + client.submit(1L).get());
            }
        }
    }

    static RaftService start(Path folder, String address) throws IOException {
        return RaftService.builder(new ServiceProgram(), CODECS)
                .listen(address)
                .dataFolder(folder)
                .options(new RaftOptions().with(options -> options.snapshotThresholdBytes = 4 << 10))
                .start();
    }

    static RaftServiceClient<Long, String, Long> connect(String address) throws IOException {
        return RaftServiceClient.builder(address, CODECS)
                .timeout(Duration.ofMinutes(1))
                .connect();
    }

    @Override
    public Long apply(EntryInfo entry, Long addend) {
        sum += addend;
        return sum;
    }

    @Override
    public Long query(String query) {
        return sum;
    }

    @Override
    public void save(DataOutputStream out) throws IOException {
        out.writeLong(sum);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        sum = in.readLong();
    }
}
