package io.raftkv.kvserver.tools;

import io.raftkv.admin.BuildInfo;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.concurrent.ThreadLocalRandom;

/** Executes LOLWUT, which draws a raft on the sea. Threads: any. */
final class Lolwut implements CommandHandler {
    private static final int COLUMNS = 48;

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        int at = ThreadLocalRandom.current().nextInt(COLUMNS - 12);
        String left = " ".repeat(at);
        StringBuilder picture = new StringBuilder(left + "    |\\\n" + left + "    | \\\n" + left + "    |__\\\n")
                .append(left)
                .append("  ==|======\n");
        for (int row = 0; row < 2; row++) {
            for (int column = 0; column < COLUMNS; column++) {
                picture.append("~~-~ ".charAt(ThreadLocalRandom.current().nextInt(5)));
            }
            picture.append('\n');
        }
        picture.append("\nRaftKV ver. ").append(BuildInfo.OWN.version()).append('\n');
        reply.send(new RespValue.Verbatim("txt", picture.toString()));
    }
}
