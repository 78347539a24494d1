package io.raftkv.kvserver.service;

import java.util.ArrayList;
import java.util.List;

/** How several commands are sent. */
enum Wrapping {
    ALONE,
    MULTI,
    SCRIPT;

    /** In ARGV, each command follows the number of its words. */
    private static final String CALL_ALL = """
            local replies, at = {}, 1
            while ARGV[at] do
                local last = at + ARGV[at]
                replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last))
                at = last + 1
            end
            return replies""";

    /** Returns the requests for commands whose keys have the hash tag {@code {1}}. The last reply of a unit has those of its commands. */
    List<byte[][]> requests(List<byte[][]> commands) {
        return switch (this) {
            case ALONE -> commands;
            case MULTI -> transaction(commands);
            case SCRIPT -> List.<byte[][]>of(script(commands));
        };
    }

    private static List<byte[][]> transaction(List<byte[][]> commands) {
        List<byte[][]> requests = new ArrayList<>(commands);
        requests.add(0, RawClient.command("MULTI"));
        requests.add(RawClient.command("EXEC"));
        return requests;
    }

    private static byte[][] script(List<byte[][]> commands) {
        List<byte[]> args = new ArrayList<>(List.of(RawClient.command("EVAL", CALL_ALL, "1", "{1}")));
        for (byte[][] command : commands) {
            args.add(CommandGrammar.bytes(Integer.toString(command.length)));
            args.addAll(List.of(command));
        }
        return args.toArray(byte[][]::new);
    }
}
