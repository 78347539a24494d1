package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands that execute scripts and functions. */
final class ScriptRows {
    private ScriptRows() {}

    private static final String[] FLAGS = {"noscript", "stale", "movablekeys", "skip_monitor", "no_mandatory_keys"};

    static List<CommandSpec> all() {
        return new CommandRows("scripting")
                .script("eval", -3, Keys.counted(2), "Executes a script in Lua.", FLAGS)
                .script("evalsha", -3, Keys.counted(2), "Executes a script that the server knows.", FLAGS)
                .read("eval_ro", -3, Keys.counted(2), "Executes a script that only reads.", FLAGS)
                .read(
                        "evalsha_ro",
                        -3,
                        Keys.counted(2),
                        "Executes a script that the server knows and that only reads.",
                        FLAGS)
                .script("fcall", -3, Keys.counted(2), "Calls a function.", FLAGS)
                .read("fcall_ro", -3, Keys.counted(2), "Calls a function that only reads.", FLAGS)
                .all();
    }
}
