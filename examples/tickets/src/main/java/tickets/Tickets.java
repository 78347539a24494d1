package tickets;

import io.raftkv.raft.EntryInfo;
import io.raftkv.service.Codec;
import io.raftkv.service.Codecs;
import io.raftkv.service.SmallServiceMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** The state of the service. A command is the name of a buyer, and the reply is the number of the ticket. */
final class Tickets implements SmallServiceMachine<String, String, Long> {
    static final Codecs<String, String, Long> CODECS = new Codecs<>("tickets", 1, Codec.TEXT, Codec.TEXT, Codec.LONG);

    private long sold;

    @Override
    public Long apply(EntryInfo entry, String buyer) {
        return ++sold;
    }

    @Override
    public Long query(String question) {
        return sold;
    }

    @Override
    public void save(DataOutputStream out) throws IOException {
        out.writeLong(sold);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        sold = in.readLong();
    }
}
