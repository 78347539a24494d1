package io.raftkv.kvserver.plain;

import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.function.Consumer;

/** Passes a result on, in place of the reply to a client. */
public class ResultReply extends ForwardedReply {
    private final Consumer<RespValue> result;

    /** @param reply counts the memory */
    public ResultReply(Reply reply, Consumer<RespValue> result) {
        super(reply);
        this.result = result;
    }

    @Override
    public void send(RespValue value) {
        result.accept(value);
    }
}
