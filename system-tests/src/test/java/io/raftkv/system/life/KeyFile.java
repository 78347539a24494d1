package io.raftkv.system.life;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Makes the key file of a life. Its peer key is a short one of RSA, because the usual signatures take a third of a life's CPU time. */
final class KeyFile {
    private static final String OPENSSL = "openssl req -x509 -newkey rsa:1024 -nodes -subj /CN=peers -keyout -";

    static {
        Tools.require("OpenSSL", "openssl", "version");
    }

    private KeyFile() {}

    static Path createIn(Path folder) throws IOException {
        Path file = folder.resolve("cluster.key");
        Run.with("", "node", "key", file.toString(), "--dir=" + folder).succeeded();
        Process openssl = new ProcessBuilder(OPENSSL.split(" "))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String peers = new String(openssl.getInputStream().readAllBytes(), US_ASCII);
        assertThat(openssl.onExit().join().exitValue()).as(OPENSSL).isZero();
        return Files.writeString(
                file, Files.readString(file).replaceFirst("(?ms)(?<=^file peers\\.pem\n).*?(?=^file |\\z)", peers));
    }
}
