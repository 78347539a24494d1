package io.raftkv.cli.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Run;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All these command lines fail before they connect. */
class PasswordFilterTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "mirror redis://ada:SECRET@127.0.0.1:1",
                "mirror switch --too=rediss://SECRET@127.0.0.1:1/2",
                "mirror ada:SECRET@127.0.0.1:1",
                "mirror redis://:SECRET/SECRET@SECRET'SECRET@127.0.0.1:1",
                "redis://ada:SECRET@127.0.0.1:1",
                "ctl --coordinators redis://127.0.0.1:1/0?db=1&password=SECRET'SECRET status",
                "restore redis://127.0.0.1:1?password=SECRET",
                "ctl --coordinators redis://ada:SECRET@127.0.0.1:1 status",
                "ctl --coordinators ada:SECRET,SECRET@127.0.0.1:1 status",
                "import redis://ada:SECRET//SECRET@127.0.0.1:1",
                "restore https://ada:SECRET@127.0.0.1:1/backups",
                "backup list --endpoint ftp://ada:SECRET@127.0.0.1:1 s3://bucket",
                "restore folder --password SECRET",
                "restore folder --pass=SECRET",
                "restore folder -a SECRET",
                "shell -aSECRET",
                "server --requirepass=SECRET",
                "export file >SECRET"
            })
    void noMessageRepeatsAPassword(String line) {
        Run run = Run.with("", line.split(" "));
        assertThat(run.code()).isNotZero();
        assertThat(run.out() + run.err()).contains("(redacted)").doesNotContain("SECRET");
    }

    @Test
    void aUrlOfTheEnvironmentLosesItsPassword() {
        Run run = Run.with(Map.of("RAFTKV_COORDINATORS", "redis://ada:SECRET@127.0.0.1:1"), "", "ctl", "status");
        assertThat(run.err()).contains("redis://(redacted)@127.0.0.1");
    }

    @Test
    void otherTextsStay() {
        assertThat(Run.with("", "mirror", "redis://:raftkv@host", "--password", "mirror", "s3://bucket/a@b")
                        .err())
                .startsWith("raftkv mirror: ")
                .contains("'redis://(redacted)@host', '--password', '(redacted)', 's3://bucket/a@b'");
    }
}
