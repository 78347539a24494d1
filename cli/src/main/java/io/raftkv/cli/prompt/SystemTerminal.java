package io.raftkv.cli.prompt;

import java.io.Closeable;
import java.io.IOException;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;

/**
 * The terminal of this process. A command in a shell uses the terminal of the shell, because JLine opens only one.
 *
 * <p>Threads: one.
 */
public final class SystemTerminal implements Closeable {
    private static @Nullable Terminal current;

    private final Terminal terminal;
    private final boolean isOwner;

    private SystemTerminal(Terminal terminal, boolean isOwner) {
        this.terminal = terminal;
        this.isOwner = isOwner;
    }

    /** Opens the terminal, or returns the one that is open. */
    public static SystemTerminal open() throws IOException {
        Terminal open = current;
        if (open != null) {
            return new SystemTerminal(open, false);
        }
        Terminal opened = TerminalBuilder.builder().system(true).build();
        if (opened.getColumns() <= 0) {
            opened.setSize(Size.of(80, 24)); // Some programs create terminals without a size.
        }
        current = opened;
        return new SystemTerminal(opened, true);
    }

    public Terminal terminal() {
        return terminal;
    }

    /** Closes the terminal, unless it was open before. */
    @Override
    public void close() throws IOException {
        if (isOwner) {
            current = null;
            terminal.close();
        }
    }
}
