package io.raftkv.testkit;

import java.nio.file.Path;

/**
 * Another server, beside which tests run. {@code .ci/install} installs them.
 *
 * <p>Threads: any.
 */
public enum Peer {
    REDIS_6("target/peers/redis-6/bin/redis-server", "--version", " v=6.2."),
    /** That of Debian, from the search path. */
    REDIS_7("redis-server", "--version", " v=7.0."),
    REDIS_8("target/peers/redis-8/bin/redis-server", "--version", " v=8.8."),
    VALKEY_9("target/peers/valkey-9/bin/valkey-server", "--version", " v=9.1."),
    /** A server for S3. */
    SEAWEEDFS("target/peers/seaweedfs/bin/weed", "version", " 4.18");

    private final String path;
    private final String versionArgument;
    private final String version;

    Peer(String path, String versionArgument, String version) {
        this.path = path;
        this.versionArgument = versionArgument;
        this.version = version;
    }

    /** Returns the program of the server. Fails unless it is installed in the right version. */
    public String program() {
        String program = Path.of(path).getNameCount() == 1
                ? path
                : Project.ROOT.resolve(path).toString();
        Tools.require(version, program, versionArgument);
        return program;
    }
}
