package tickets;

import io.raftkv.service.RaftServiceClient;
import java.io.IOException;

/** Buys one ticket: {@code Buyer HOST:PORT,HOST:PORT,...}. */
public final class Buyer {
    private Buyer() {}

    public static void main(String[] args) throws IOException {
        try (var client = RaftServiceClient.connect(args[0], Tickets.CODECS)) {
            long ticket = client.submit("buyer").join();
            System.out.println("ticket " + ticket + " of " + client.query("sold").join());
        }
    }
}
