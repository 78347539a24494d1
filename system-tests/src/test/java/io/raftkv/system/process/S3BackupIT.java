package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Peer;
import io.raftkv.transfer.file.Folders;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.MultipartUpload;

/** Makes backups in a real S3 server, through a relay that can stall, cut and refuse requests. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("full")
class S3BackupIT {
    private static final int MEGABYTES = 30;
    private static final String LOCATION = "s3://backups/of the cluster";

    private static final String REFUSAL = "HTTP/1.1 503 Slow Down\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

    @TempDir
    Path folder;

    private final int s3Port = FreePorts.next();
    private final AtomicLong uploaded = new AtomicLong();
    private final AtomicLong downloaded = new AtomicLong();
    /** The relay drops what clients send behind so many bytes. */
    private volatile long uploadLimit = Long.MAX_VALUE;

    private final AtomicBoolean breaksDownload = new AtomicBoolean();
    /** Chooses a fault for each connection; null for none. */
    private volatile Random faults;

    private final Map<Fault, Integer> happened = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private enum Fault {
        STALL,
        CUT,
        REFUSE,
        LOSE_REPLY
    }

    private ServerSocket relay;
    private Process s3;

    @BeforeEach
    void start() throws Exception {
        Path users = Files.writeString(folder.resolve("users.json"), """
                {"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
                  "credentials": [{"accessKey": "test", "secretKey": "secret"}]},
                                {"name": "reader", "actions": ["Read", "List"],
                                 "credentials": [{"accessKey": "reader", "secretKey": "reader"}]}]}""");
        List<String> command = new ArrayList<>(List.of(
                Peer.SEAWEEDFS.program(),
                "server",
                "-s3",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-dir=" + Files.createDirectory(folder.resolve("s3")),
                "-s3.config=" + users,
                "-s3.port=" + s3Port,
                "-s3.port.iceberg=0",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=64",
                "-volume.max=100",
                "-volume.minFreeSpace=0",
                "-volume.preStopSeconds=0"));
        Stream.of(
                        "master.port",
                        "master.port.grpc",
                        "volume.port",
                        "volume.port.grpc",
                        "filer.port",
                        "filer.port.grpc",
                        "s3.port.grpc")
                .forEach(port -> command.add("-" + port + "=" + FreePorts.next()));
        s3 = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("s3.log").toFile())
                .start();
        relay = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        new Thread(this::relay, "relay").start();
    }

    @AfterEach
    void stop() throws IOException {
        relay.close();
        ended.complete(null);
        s3.destroyForcibly().onExit().join();
    }

    private void relay() {
        try {
            while (true) {
                Socket client = relay.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), s3Port);
                if (faults != null) {
                    disturb(client, server, faults);
                    continue;
                }
                new Thread(() -> copy(client, server, count -> uploaded.addAndGet(count) <= uploadLimit)).start();
                new Thread(() -> copy(server, client, count -> {
                            if (downloaded.addAndGet(count) > 5 << 20 && breaksDownload.getAndSet(false)) {
                                throw new IOException("planted");
                            }
                            return true;
                        }))
                        .start();
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    /** The fault strikes after a random number of bytes, so at any place of any request. */
    private void disturb(Socket client, Socket server, Random random) {
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        AtomicLong left = new AtomicLong(random.nextInt(random.nextBoolean() ? 10_000 : 24 << 20));
        AtomicBoolean hasStruck = new AtomicBoolean();
        new Thread(() -> copy(client, server, count -> {
                    if (left.addAndGet(-count) >= 0 || hasStruck.getAndSet(true)) {
                        return true;
                    }
                    happened.merge(fault, 1, Integer::sum);
                    switch (fault) {
                        case STALL -> ended.join();
                        case CUT -> client.close();
                        case REFUSE -> client.getOutputStream().write(REFUSAL.getBytes(StandardCharsets.US_ASCII));
                        case LOSE_REPLY -> {}
                    }
                    return fault == Fault.LOSE_REPLY;
                }))
                .start();
        new Thread(() -> copy(server, client, count -> !hasStruck.get())).start();
    }

    private interface Gate {
        boolean passes(int bytes) throws IOException;
    }

    private static void copy(Socket from, Socket to, Gate gate) {
        try (from;
                to) {
            byte[] buffer = new byte[1 << 16];
            for (int count = from.getInputStream().read(buffer);
                    count >= 0;
                    count = from.getInputStream().read(buffer)) {
                to.getOutputStream().write(buffer, 0, gate.passes(count) ? count : 0);
            }
        } catch (IOException closed) {
            // Both sides see the end.
        }
    }

    private S3Client client() {
        return S3Client.builder()
                .region(Region.US_EAST_1)
                .endpointOverride(URI.create("http://127.0.0.1:" + s3Port))
                .forcePathStyle(true)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .serviceConfiguration(settings -> settings.chunkedEncodingEnabled(false))
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "secret")))
                .build();
    }

    /** Starts a process, because the credentials are variables of its environment. */
    private Process start(String secret, String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(Stream.concat(
                        Stream.of(Build.PRESENT.home().resolve("bin/raftkv").toString()), Stream.of(arguments))
                .toList());
        builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        builder.environment()
                .putAll(Map.of(
                        "AWS_ACCESS_KEY_ID",
                        secret.equals("reader") ? secret : "test",
                        "AWS_SECRET_ACCESS_KEY",
                        secret,
                        "AWS_ENDPOINT_URL",
                        "http://127.0.0.1:" + relay.getLocalPort(),
                        "AWS_EC2_METADATA_DISABLED",
                        "true",
                        "RAFTKV_JAVA_OPTS",
                        JavaOptions.ofThisTest()));
        return builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile())
                .start();
    }

    private Run run(String secret, String... arguments) throws Exception {
        int code = start(secret, arguments).waitFor();
        String output = Files.readString(folder.resolve("output"));
        return new Run(code, output, output);
    }

    @Test
    @Tag("soak")
    void anArchiveOutlastsAnOutageOfS3() throws Exception {
        try (Processes cluster = new Processes(folder, 1, 1, 1).startAll();
                Keys keys = new Keys(cluster.serverPorts().get(0));
                S3Client client = client()) {
            Processes.patiently().until(() -> client.createBucket(create -> create.bucket("backups")) != null);
            String[] follow = {"backup", "--follow", "--interval=300ms", "--s3-timeout=500ms", LOCATION};
            Process archiver = start("secret", cluster.withCoordinators((Object[]) follow));
            try {
                awaitOutput("restore --at works");
                uploadLimit = 0;
                new RandomData(1, keys, Set.of()).write("k", 2, 100);
                awaitOutput("WARNING: the archive falls behind");
                Map<String, String> expected = keys.contents(0);
                String moment = Instant.now().toString();
                uploadLimit = Long.MAX_VALUE;
                awaitOutput("resolved");
                keys.call("FLUSHALL");
                assertThat(run("reader", cluster.withCoordinators("restore", "--at", moment, LOCATION))
                                .succeeded())
                        .contains("compared, no difference");
                Keys.assertEqual(keys.contents(0), expected);
            } finally {
                archiver.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    @Tag("soak")
    void anArchiverAbortsItsFailedUploadsAndThoseOfAKilledOne() throws Exception {
        try (Processes cluster = new Processes(folder, 1, 1, 1).startAll();
                Keys keys = new Keys(cluster.serverPorts().get(0));
                S3Client client = client()) {
            Processes.patiently().until(() -> client.createBucket(create -> create.bucket("backups")) != null);
            Callable<List<MultipartUpload>> uploads = () ->
                    client.listMultipartUploads(list -> list.bucket("backups")).uploads();
            String[] follow =
                    cluster.withCoordinators("backup", "--follow", "--interval=300ms", "--s3-timeout=1s", LOCATION);
            Process archiver = start("secret", follow);
            try {
                awaitOutput("restore --at works");
                stallALargeRound(keys);
                Processes.patiently().until(uploads, open -> !open.isEmpty());
                awaitOutput("WARNING: failed uploads of writes stay open");
                uploadLimit = Long.MAX_VALUE;
                awaitOutput("resolved: failed uploads");
                assertThat(uploads.call()).isEmpty();

                stallALargeRound(keys);
                Processes.patiently().until(uploads, open -> !open.isEmpty());
                archiver.destroyForcibly().waitFor();
                Folders.delete(folder.resolve("raftkv-backup")); // As in a new pod.
                uploadLimit = Long.MAX_VALUE;
                archiver = start("secret", follow);
                awaitOutput("archiving to");
                assertThat(uploads.call()).isEmpty();
            } finally {
                archiver.destroyForcibly().waitFor();
            }
            assertThat(run("reader", "backup", "verify", "--replay", LOCATION).succeeded())
                    .contains("replayed: 1 keys");
        }
    }

    /** The next round needs an upload in parts, and the relay stalls within the first part. */
    private void stallALargeRound(Keys keys) {
        uploadLimit = uploaded.get() + (4 << 20);
        byte[] value = new byte[8 << 20];
        new Random(1).nextBytes(value);
        keys.call("SET", "large", value);
    }

    private void awaitOutput(String text) {
        Processes.patiently()
                .untilAsserted(
                        () -> assertThat(folder.resolve("output")).content().contains(text));
    }

    @Test
    void anInterruptedUploadContinuesAndComesBack() throws Exception {
        try (Processes cluster = new Processes(folder, 1, 1, 1).startAll();
                Keys keys = new Keys(cluster.serverPorts().get(0));
                S3Client client = client()) {
            Processes.patiently().until(() -> client.createBucket(create -> create.bucket("backups")) != null);
            new RandomData(1, keys, Set.of()).write("k", 2, 100);
            byte[] value = new byte[1 << 20];
            for (int i = 0; i < MEGABYTES; i++) {
                new Random(i).nextBytes(value);
                keys.call("SET", "large" + i, value);
            }
            Map<String, String> expected = keys.contents(0);
            String[] backup = cluster.withCoordinators("backup", "--keep", 1, LOCATION);

            uploadLimit = 20 << 20;
            Process killed = start("secret", backup);
            Processes.patiently().until(() -> uploaded.get() > uploadLimit || !killed.isAlive());
            killed.destroyForcibly().waitFor();
            uploaded.set(0);
            uploadLimit = Long.MAX_VALUE;
            assertThat(run("secret", backup).succeeded())
                    .contains("continuing the upload of keys-0.rdb", "saved 44 keys in " + LOCATION);
            assertThat(uploaded.get())
                    .as("the first two parts are not sent again")
                    .isBetween(14L << 20, 15L << 20);
            assertThat(folder.resolve("raftkv-backup")).doesNotExist();

            keys.call("FLUSHALL");
            downloaded.set(0);
            breaksDownload.set(true);
            assertThat(run("secret", cluster.withCoordinators("restore", LOCATION))
                            .succeeded())
                    .contains("imported 44 keys; compared, no difference");
            assertThat(breaksDownload).isFalse();
            Keys.assertEqual(keys.contents(0), expected);

            keys.call("FLUSHALL");
            assertThat(run("secret", backup).succeeded()).contains("deleted " + LOCATION);
            assertThat(client.listObjectsV2(list -> list.bucket("backups")).contents())
                    .filteredOn(file -> file.size() > 0)
                    .hasSize(4);

            // A request that was given up may be executed late.
            client.listObjectsV2(list -> list.bucket("backups")).contents().stream()
                    .filter(file -> file.key().endsWith("/backup.json"))
                    .forEach(file -> client.putObject(
                            put -> put.bucket("backups").key(file.key()), RequestBody.fromString("earlier")));
            run("secret", "backup", "verify", LOCATION).succeeded();

            assertThat(run("reader", backup).failed(1)).contains("without the right s3:DeleteObject");
            assertThat(run("wrong", "backup", "verify", LOCATION).failed(1)).contains(LOCATION, "signature");
        }
    }

    /** {@code -Ds3.runs} sets the number of backups. */
    @Test
    @Tag("soak")
    void eachBackupThroughABadNetworkEndsCompleteOrWithAClearError() throws Exception {
        try (Processes cluster = new Processes(folder, 1, 1, 1).startAll();
                Keys keys = new Keys(cluster.serverPorts().get(0));
                S3Client client = client()) {
            Processes.patiently().until(() -> client.createBucket(create -> create.bucket("backups")) != null);
            byte[] value = new byte[1 << 20];
            for (int i = 0; i < 10; i++) {
                new Random(i).nextBytes(value);
                keys.call("SET", "large" + i, value);
            }
            Random random = new Random(1);
            int complete = 0;
            for (int run = 0;
                    run < Integer.getInteger("s3.runs", 1) || complete == 0 || happened.size() < Fault.values().length;
                    run++) {
                faults = random;
                Run result =
                        run("secret", cluster.withCoordinators("backup", "--keep", 1, "--s3-timeout", "1s", LOCATION));
                faults = null;
                if (result.code() == 0) {
                    complete++;
                    assertThat(run("secret", "backup", "verify", LOCATION).succeeded())
                            .contains("sound: 10 keys");
                } else {
                    assertThat(result.failed(1).lines()).last().asString().contains(LOCATION);
                }
            }
            System.out.println(complete + " complete backups through " + happened);
        }
    }
}
