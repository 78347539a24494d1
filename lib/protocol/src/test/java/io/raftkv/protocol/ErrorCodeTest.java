package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ErrorCodeTest {
    private static final Pattern CODE = Pattern.compile("`([A-Z]+)");

    /** Returns the text of the manual between two marks. */
    private static String manual(String from, String to) throws IOException {
        String page = Files.readString(Project.ROOT.resolve("docs/reference/protocol.md"));
        int start = page.indexOf(from);
        return page.substring(start, page.indexOf(to, start));
    }

    private static List<ErrorCode> codesIn(String text) {
        return CODE.matcher(text)
                .results()
                .map(word -> ErrorCode.valueOf(word.group(1)))
                .toList();
    }

    @Test
    void theManualStatesForEachCodeWhetherTheWriteWasApplied() throws IOException {
        Set<ErrorCode> missing = EnumSet.allOf(ErrorCode.class);
        for (String row : manual("| error | meaning | was the write applied?", "\n\n")
                .lines()
                .skip(2)
                .toList()) {
            for (ErrorCode code : codesIn(row.substring(0, row.indexOf(" | ")))) {
                assertThat(code.isSafeToRepeat()).as(row).isEqualTo(code.isTemporary() && row.endsWith("| no |"));
                missing.remove(code);
            }
        }
        assertThat(missing).containsExactly(ErrorCode.OTHER, ErrorCode.NONE);
    }

    @Test
    void theManualListsTheTemporaryCodes() throws IOException {
        assertThat(Arrays.stream(ErrorCode.values()).filter(ErrorCode::isTemporary))
                .containsExactlyInAnyOrderElementsOf(codesIn(manual("- After `UNKNOWN`", "send the command again")));
    }

    @Test
    void neitherAnUnknownOutcomeNorAnUnknownCodeIsSafeToRepeat() {
        assertThat(List.of("UNKNOWN", "REPLYDROPPED", "SESSIONEXPIRED", "TIMEOUT", "NOTREADY", "BUSYKEY", "busy", ""))
                .noneMatch(word -> ErrorCode.named(word).isSafeToRepeat());
    }

    @Test
    void theCodeIsTheFirstWordOfAnError() {
        assertThat(ErrorCode.of(RespValue.error("BUSY for now"))).isEqualTo(ErrorCode.BUSY);
        assertThat(ErrorCode.of(RespValue.error("BUSY"))).isEqualTo(ErrorCode.BUSY);
        assertThat(ErrorCode.of(RespValue.error("NONE is left"))).isEqualTo(ErrorCode.OTHER);
        assertThat(ErrorCode.of(RespValue.bulk("BUSY"))).isEqualTo(ErrorCode.NONE);
    }
}
