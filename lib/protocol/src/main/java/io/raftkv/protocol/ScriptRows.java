package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands that execute scripts and functions. */
final class ScriptRows {
    private ScriptRows() {}

    private static final String[] FLAGS = {"noscript", "stale", "movablekeys", "skip_monitor", "no_mandatory_keys"};

    static List<KvRow> all() {
        return new CommandRows("scripting")
                .script("eval", -3, Keys.counted(2), "Executes a script in Lua.", FLAGS)
                .uses(READ_AND_UPDATE.counted(2))
                .differs(
                        "Has limits of steps and memory, because every replica runs the script. At the cluster port, must declare a key.")
                .script("evalsha", -3, Keys.counted(2), "Executes a script that the server knows.", FLAGS)
                .uses(READ_AND_UPDATE.counted(2))
                .differs(
                        "Has limits of steps and memory, because every replica runs the script. At the cluster port, must declare a key.")
                .read("eval_ro", -3, Keys.counted(2), "Executes a script that only reads.", FLAGS)
                .uses(READ.counted(2))
                .differs(
                        "Has limits of steps and memory, because every replica runs the script. At the cluster port, must declare a key.")
                .read(
                        "evalsha_ro",
                        -3,
                        Keys.counted(2),
                        "Executes a script that the server knows and that only reads.",
                        FLAGS)
                .uses(READ.counted(2))
                .differs(
                        "Has limits of steps and memory, because every replica runs the script. At the cluster port, must declare a key.")
                .script("fcall", -3, Keys.counted(2), "Calls a function.", FLAGS)
                .uses(READ_AND_UPDATE.counted(2))
                .differs(
                        "Has limits of steps and memory, because every replica runs the script. At the cluster port, must declare a key.")
                .read("fcall_ro", -3, Keys.counted(2), "Calls a function that only reads.", FLAGS)
                .uses(READ.counted(2))
                .differs(
                        "Has limits of steps and memory, because every replica runs the script. At the cluster port, must declare a key.")
                .all();
    }
}
