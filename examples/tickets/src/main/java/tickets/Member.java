package tickets;

import io.raftkv.service.RaftService;
import java.io.IOException;
import java.nio.file.Path;

/** Runs one member: {@code Member HOST:PORT FOLDER}. */
public final class Member {
    private Member() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        try (RaftService member = RaftService.builder(new Tickets(), Tickets.CODECS)
                .listen(args[0])
                .dataFolder(Path.of(args[1]))
                .start()) {
            member.awaitEnd();
        }
    }
}
