package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** {@code users}. */
@Command(
        name = "users",
        description = {
            "List the users and their rights, without the hashes of their passwords.",
            "To change users, send ACL SETUSER and ACL DELUSER to any server: raftkv shell."
        })
final class UsersCommand implements Callable<Integer> {
    private final CtlSession session;

    UsersCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        Table table = new Table("USER", "STATE", "RIGHTS");
        for (RespValue user : session.coordinator().call("ACL", "LIST").join().asList()) {
            // user NAME on|off RULE...
            List<String> words = List.of(user.asText().split(" "));
            String rights =
                    words.stream().skip(3).filter(word -> !word.startsWith("#")).collect(Collectors.joining(" "));
            table.row(words.get(1), words.get(2), rights);
        }
        session.print(table.toString());
        return ExitCode.OK;
    }
}
