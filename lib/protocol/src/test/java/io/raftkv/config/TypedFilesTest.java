package io.raftkv.config;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files as people type them and as editors save them give the clean result, or a message that names the cause. */
class TypedFilesTest {
    private static final String YAML = "ip: 127.0.0.1:50000\nclusterSize: 3\n";
    private static final String XML =
            "<?xml version=\"1.0\"?>\n<host>\n\t<ip>127.0.0.1:50000</ip>\n\t<clusterSize>3</clusterSize>\n</host>\n";
    private static final CoordinatorConfig CLEAN = CoordinatorConfig.builder()
            .set("ip", "127.0.0.1:50000")
            .set("clusterSize", 3)
            .build();

    @TempDir
    Path folder;

    private CoordinatorConfig load(String name, String text, Charset charset) throws IOException {
        return CoordinatorConfig.SETTINGS.load(Files.write(folder.resolve(name), text.getBytes(charset)));
    }

    private CoordinatorConfig yaml(String text) throws IOException {
        return load("c.yaml", text, UTF_8);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " !Kx7pw",
                " #Kx7pw",
                " &Kx7pw",
                " ~",
                " null",
                " []",
                " {}",
                " |",
                " !Kx7pw rest",
                " &Kx7pw rest",
                " [Kx7pw, b]",
                " [Kx7pw]",
                " {Kx7pw}",
                " *Kx7pw",
                " # was \"\""
            })
    void aPasswordThatYamlTakesForSyntaxIsAnErrorThatDoesNotShowIt(String written) {
        for (String setting : List.of("requirepass", "requirepass-file")) {
            assertThatThrownBy(() -> yaml(YAML + setting + ":" + written + "\n"))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining("c.yaml:3: " + setting)
                    .hasMessageNotContaining("Kx7pw");
        }
    }

    @Test
    void quotesKeepAPasswordWholeOrSayThatThereIsNone() throws IOException {
        assertThat(password(" '!Kx7 #pw'")).isEqualTo("!Kx7 #pw");
        assertThat(password(" Kx7&p#w! # a comment")).isEqualTo("Kx7&p#w!");
        assertThat(password(" !!str 0123")).isEqualTo("0123");
        assertThat(password(" \"\"")).isEmpty();
        assertThat(password(" '' # none")).isEmpty();
    }

    private String password(String written) throws IOException {
        return yaml(YAML + "requirepass:" + written + "\n")
                .password()
                .requirepass()
                .reveal();
    }

    @Test
    void anEmptyElementForAPasswordIsAnError() {
        assertThatThrownBy(() -> load("c.xml", XML.replace("</host>", "<requirepass/></host>"), UTF_8))
                .hasMessageContaining("requirepass: has no complete value");
    }

    @Test
    void byteOrderMarksAndLineEndsOfWindowsChangeNothing() throws IOException {
        for (Charset charset : List.of(UTF_8, UTF_16LE)) {
            assertThat(load("c.yaml", "\ufeff" + YAML.replace("\n", "\r\n"), charset))
                    .isEqualTo(CLEAN);
            assertThat(load("c.xml", "\ufeff" + XML.replace("\n", "\r\n"), charset))
                    .isEqualTo(CLEAN);
            Path file = Files.write(folder.resolve("password"), "\ufeffsésame\r\n".getBytes(charset));
            assertThat(Secret.find("pass", Secret.NONE, file, null).reveal()).isEqualTo("sésame");
        }
    }

    @Test
    void indentedFilesLoadAndKeepTheirLineNumbers() throws IOException {
        assertThat(yaml("\n" + YAML.indent(3))).isEqualTo(CLEAN);
        assertThat(load("c.xml", "\ufeff\n" + XML.indent(3), UTF_8)).isEqualTo(CLEAN);
        assertThatThrownBy(() -> load("c.xml", "\n" + XML.replace(">3<", ">x<").indent(3), UTF_8))
                .hasMessageContaining("c.xml:5: clusterSize");
    }

    @Test
    void aFenceThatWasCopiedFromMarkdownIsNamed() {
        assertThatThrownBy(() -> yaml("```yaml\n" + YAML + "```\n"))
                .hasMessageEndingWith("; line 1 is a fence of Markdown; remove it");
        assertThatThrownBy(() -> load("c.xml", "~~~xml\n" + XML + "~~~\n", UTF_8))
                .hasMessageEndingWith("; line 1 is a fence of Markdown; remove it");
        // YAML takes an indented fence for the rest of the last value.
        assertThatThrownBy(() -> yaml(YAML + "  ```\n"))
                .hasMessageEndingWith("; line 3 is a fence of Markdown; remove it");
    }

    @Test
    void aCharacterThatCannotBeSeenIsNamed() {
        assertThatThrownBy(() -> yaml(YAML + "member:\n\t- :1\n")).hasMessageEndingWith("; line 4 contains a tab");
        assertThatThrownBy(() -> yaml(YAML.replace(": ", ":\u00a0")))
                .hasMessageEndingWith("; line 1 contains U+00A0 (NO-BREAK SPACE)");
        assertThatThrownBy(() -> load("c.xml", XML.replace(">3<", ">3\u200b<"), UTF_8))
                .hasMessageEndingWith("; line 4 contains U+200B (ZERO WIDTH SPACE)");
    }

    @Test
    void suchACharacterInACommentOrInQuotesHidesNoOtherFault() {
        assertThatThrownBy(() -> yaml("# a\u00a0comment\n" + YAML + "shards: many\n"))
                .hasMessageContaining("c.yaml:4: shards");
        assertThatThrownBy(() -> yaml("requirepass: 'a\u00a0b'\nmember: [\n")).hasMessageNotContaining("U+00A0");
    }
}
