package io.raftkv.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Credentials;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TargetUrlTest {
    @ParameterizedTest
    @CsvSource({
        "10.0.0.9:7000, , 10.0.0.9:7000, , , false, ",
        "redis://Cache.example, , cache.example:6379, , , false, ",
        "REDISS://h:1/, , h:1, , , true, ",
        "valkey://[::1]:2/3, , [::1]:2, , , false, 3",
        "valkeys://[::1], , [::1]:6379, , , true, ",
        "redis://ann:secret@h, other, h:6379, ann, secret, false, ",
        "redis://:secret@h, , h:6379, default, secret, false, ",
        "redis://secret@h, , h:6379, default, secret, false, ",
        "redis://ann@h, secret, h:6379, ann, secret, false, ",
        "redis://ann:@h, secret, h:6379, ann, secret, false, ",
        "redis://h, secret, h:6379, default, secret, false, ",
        "redis://a%3Ab:p@s/s:+%25#?@h:1/0, , h:1, a:b, p@s/s:+%#?, false, 0"
    })
    void readsTheFormsOfOtherTools(
            String text, String variable, String address, String user, String password, boolean tls, Integer database) {
        assertThat(TargetUrl.parse(text, variable))
                .isEqualTo(new TargetUrl(
                        HostPort.parse(address), user == null ? null : new Credentials(user, password), tls, database));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "redis://",
                "redis://:secret",
                "redis://ann:secret",
                "redis://:secret@",
                "http://:secret@h",
                "redis://:secret@h:99999",
                "redis://:secret@h:",
                "redis://:secret@h/x",
                "redis://h?password=secret",
                "redis://:secret%@h",
                "redis://:secret@a b"
            })
    void refusesOtherTextsWithoutShowingThePassword(String text) {
        assertThatThrownBy(() -> TargetUrl.parse(text, null))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("--to")
                .hasMessageNotContaining("secret");
    }

    @Test
    void eachPasswordSurvivesItsEscapes() {
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            String password = random.ints(1 + random.nextInt(12), 0, 14)
                    .mapToObj(at -> "a1:/@%+?# []é世".substring(at, at + 1))
                    .collect(Collectors.joining());
            TargetUrl url = TargetUrl.parse("redis://ann:" + password.replace("%", "%25") + "@h:1", null);
            assertThat(url.credentials()).isEqualTo(new Credentials("ann", password));
        }
    }
}
