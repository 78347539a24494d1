package io.raftkv.cli.combined;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.cli.conf.ConfArguments;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The warnings of a start about directives that a node does not follow. */
class DeviationsTest {
    private static List<String> warnings(String line) {
        NodeSettings settings = new NodeSettings(ConfArguments.read(List.of(line.split(" "))));
        settings.check();
        return settings.warnings();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            --slowlog-max-len 100000                   | slowlog-max-len is '10000' here, not '100000'
            --commandlog-slow-execution-max-len 100000 | commandlog-slow-execution-max-len is '10000'
            --proto-max-bulk-len 2GB                   | proto-max-bulk-len is '536870912'
            --maxmemory 100kb                          | maxmemory is '1048576'
            --databases 32                             | databases is '16'
            --databases 1                              | databases is '16'
            --tls-protocols TLSv1.2                    | tls-protocols is 'TLSv1.2 TLSv1.3'
            --tls-protocols tlsv1.1 TLSv1.3            | tls-protocols is 'TLSv1.3'
            --notify-keyspace-events KEAoc             | notify-keyspace-events is 'KEA'
            --appendonly yes                           | without effect here: appendonly (
            --min-replicas-to-write 1                  | without effect here: min-replicas-to-write (
            --replica-priority 0                       | without effect here: replica-priority (
            --replica-announce-ip 192.0.2.1            | without effect here: replica-announce-ip (
            --lfu-decay-time 5 --lfu-log-factor 5      | without effect here: lfu-decay-time, lfu-log-factor (
            --client-output-buffer-limit normal 1mb 0 0 --client-output-buffer-limit pubsub 32mb 8mb 60 | without effect here: client-output
            """)
    void aDeviationIsNamed(String line, String warning) {
        assertThat(warnings(line)).singleElement().asString().startsWith(warning);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--hz 100 --lazyexpire-nested-arbitrary-keys yes --appendonly no --databases 16 --maxmemory 0",
                "--min-replicas-to-write 1 --min-replicas-to-write 0 --slowlog-max-len 100000 --slowlog-max-len 5",
                "--tls-protocols TLSv1.3,TLSv1.2 --notify-keyspace-events off --slowlog-log-slower-than -1",
                "--databases spread --maxmemory 50% --tcp-keepalive 5m --tls-protocols="
            })
    void aLineThatMisleadsNobodyGetsNoWarning(String line) {
        assertThat(warnings(line)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--slowlog-max-len -5", "--maxclients 0", "--tls-protocols SSLv3", "--notify-keyspace-events Kq"
            })
    void whatRedisRefusesIsRefused(String line) {
        assertThatThrownBy(() -> warnings(line)).hasMessageStartingWith(line.replaceFirst(" .*", ": "));
    }
}
