package io.raftkv.cli.conf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.config.ConfigException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfFileTest {
    @TempDir
    Path folder;

    private Path file(String name, String content) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        return Files.writeString(folder.resolve(name), content);
    }

    private static List<String> shown(List<Directive> directives) {
        return directives.stream()
                .map(directive -> directive.name() + directive.values())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16", "ISO-8859-1"})
    void aFileMayHaveAnyLineEndsCapitalsAndComments(String charset) throws IOException {
        String text = "# größer\r\n\r\n  PORT\t6380 \r\n\t# it's a comment\nSave \"\"\rbind '::1' 127.0.0.1";
        Path file = Files.write(folder.resolve("redis.conf"), text.getBytes(Charset.forName(charset)));

        assertThat(shown(ConfFile.read(file))).containsExactly("port[6380]", "save[]", "bind[::1, 127.0.0.1]");
        assertThat(ConfFile.read(file)).extracting(Directive::line).containsExactly(3, 5, 6);
    }

    @Test
    void quotesMayBeginWithinAWord() throws IOException {
        assertThat(ConfFile.read(file("a", "user ada >\"a b\\x21\" >'it\\'s' #hash ~größe"))
                        .get(0)
                        .values())
                .containsExactly("ada", ">a b!", ">it's", "#hash", "~größe");
    }

    @Test
    void anyQuotedValueArrivesUnchanged() throws IOException {
        Random random = new Random(1);
        List<String> values = Stream.generate(() -> random.ints(random.nextInt(12), 0, 14)
                        .mapToObj(i -> String.valueOf("a \t\n\r\"'\\#x0ä\u2028\u0085".charAt(i)))
                        .collect(Collectors.joining()))
                .limit(2_000)
                .toList();
        String text = values.stream()
                .map(value -> value.replace("\\", "\\\\")
                        .replace("\"", "\\\"")
                        .replace("\n", "\\n")
                        .replace("\r", "\\x0d"))
                .collect(Collectors.joining("\"\nrequirepass \"", "requirepass \"", "\""));

        assertThat(ConfFile.read(file("a", text))).extracting(Directive::value).isEqualTo(values);
    }

    @Test
    void randomBytesGiveDirectivesOrAnErrorWithItsLine() throws IOException {
        Random random = new Random(2);
        byte[] alphabet = "ab \t\n\r\"'\\#x0\0\u00ff\u00c3".getBytes(StandardCharsets.ISO_8859_1);
        for (int i = 0; i < 1_000; i++) {
            byte[] content = new byte[random.nextInt(20)];
            IntStream.range(0, content.length).forEach(at -> content[at] = alphabet[random.nextInt(alphabet.length)]);
            try {
                assertThat(ConfFile.read(Files.write(folder.resolve("a"), content)))
                        .allMatch(read -> !read.name().isEmpty());
            } catch (ConfigException e) {
                assertThat(e.line()).isPositive();
            }
        }
    }

    @Test
    void includesCountAtTheirPlaceAndStartAtDir() throws IOException {
        file("conf.d/b.conf", "port 3");
        file("conf.d/a.conf", "port 2");
        file("conf.d/.hidden.conf", "port 9");
        Path main =
                file("main.conf", "port 1\ndir '" + folder + "'\ninclude conf.d/*.conf\ninclude none/*.conf\nport 4");

        assertThat(shown(ConfFile.read(main)))
                .containsExactly("port[1]", "dir[" + folder + "]", "port[2]", "port[3]", "port[4]");
    }

    @Test
    void faultsNameTheirFileAndLine() throws IOException {
        Path loop = file("loop.conf", "include '" + folder.resolve("loop.conf") + "'");
        assertThatThrownBy(() -> ConfFile.read(loop)).hasMessage(loop + ": includes itself");
        assertThatThrownBy(() -> ConfFile.read(file("a", "\ninclude /no/file")))
                .hasMessageEndingWith("a:2: include: there is no file /no/file");
        assertThatThrownBy(() -> ConfFile.read(file("a", "requirepass \"secret")))
                .hasMessageEndingWith("a:1: the quote \" is not closed");
        assertThatThrownBy(() -> ConfFile.read(file("a", "requirepass\u00a0secret")))
                .hasMessageContaining("NO-BREAK SPACE")
                .hasMessageNotContaining("secret");
    }

    @Test
    void optionsFollowTheFile() throws IOException {
        List<String> arguments = List.of(
                file("a", "port 1").toString(),
                "--save",
                "--PORT",
                "2",
                "--maxmemory 1gb",
                "--bind",
                "127.0.0.1",
                "-::1",
                "--insecure",
                "--requirepass",
                "--a b",
                "--zone=a=b");

        assertThat(shown(ConfArguments.read(arguments)))
                .containsExactly(
                        "port[1]",
                        "save[]",
                        "port[2]",
                        "maxmemory[1gb]",
                        "bind[127.0.0.1, -::1]",
                        "insecure[]",
                        "requirepass[--a b]",
                        "zone[a=b]");
        assertThatThrownBy(() -> ConfArguments.read(List.of("-p", "1"))).hasMessageContaining("two dashes");
    }
}
