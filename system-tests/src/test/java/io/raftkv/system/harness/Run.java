package io.raftkv.system.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Main;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** The result of {@code raftkv <arguments>} in this process. */
public record Run(int code, String out, String err) {
    /** Returns the standard output of a command that must have succeeded. */
    public String succeeded() {
        assertThat(code).as(out + err).isZero();
        return out;
    }

    /** Returns the messages of a command that must have failed with this code. */
    public String failed(int expected) {
        assertThat(code).as(out + err).isEqualTo(expected);
        return err;
    }

    /** Runs the command with this standard input. */
    public static Run with(String in, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        InputStream input = new ByteArrayInputStream(in.getBytes(StandardCharsets.UTF_8));
        int code;
        try (PrintStream outPrint = new PrintStream(out, true, StandardCharsets.UTF_8);
                PrintStream errPrint = new PrintStream(err, true, StandardCharsets.UTF_8)) {
            code = Main.run(arguments, input, outPrint, errPrint);
        }
        return new Run(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
}
