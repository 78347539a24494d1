package io.raftkv.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Keeps a page of the manual equal to the text that a test generates. With {@code -Draftkv.rewrite=true} it writes the page. Review the
 * difference like code.
 *
 * <p>Threads: any; no state.
 */
public final class GeneratedPage {
    private GeneratedPage() {}

    /**
     * Fails unless the page has this text.
     *
     * @param page from the top folder, such as {@code docs/reference/cli.md}
     */
    public static void check(String page, String text) throws IOException {
        Path file = Project.ROOT.resolve(page);
        if (Boolean.getBoolean("raftkv.rewrite")) {
            Files.writeString(file, text);
        }
        String[] wanted = text.split("\n", -1);
        int line = Arrays.mismatch(wanted, Files.readString(file).split("\n", -1));
        if (line >= 0) {
            throw new AssertionError(page + " is out of date; run this test with -Draftkv.rewrite=true. Line "
                    + (line + 1) + " should be: " + (line < wanted.length ? wanted[line] : "the end of the page"));
        }
    }

    /** Checks only the text between the lines {@code <!-- written by WRITER -->} and {@code <!-- end of WRITER -->}. */
    public static void checkPart(String page, String writer, String text) throws IOException {
        String whole = Files.readString(Project.ROOT.resolve(page));
        String first = "<!-- written by " + writer + " -->\n";
        String last = "<!-- end of " + writer + " -->\n";
        int begin = whole.indexOf(first);
        int end = whole.indexOf(last, begin);
        if (begin < 0 || end < 0) {
            throw new AssertionError(page + " needs these two lines:\n" + first + last);
        }
        check(page, whole.substring(0, begin) + first + "\n" + text + "\n" + whole.substring(end));
    }
}
