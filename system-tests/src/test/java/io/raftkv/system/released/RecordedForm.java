package io.raftkv.system.released;

import io.raftkv.resp.NumberText;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Converts replies of protocol 2 to the form of Redis 7.0, in which the contents of release 0.2 are recorded. The data stay the same. */
final class RecordedForm {

    private static final Set<RespValue> LATER_FIELDS = Stream.of(
                    "idmp-duration",
                    "idmp-maxsize",
                    "pids-tracked",
                    "iids-tracked",
                    "iids-added",
                    "iids-duplicates",
                    "nacked-count",
                    "active-time")
            .map(RespValue::bulk)
            .collect(Collectors.toSet());

    private RecordedForm() {}

    static RespValue of(String command, RespValue reply) {
        if (command.startsWith("ZRANGE ")) {
            List<RespValue> items = new ArrayList<>(reply.asList());
            for (int i = 1; i < items.size(); i += 2) {
                items.set(
                        i,
                        RespValue.bulk(NumberText.of(
                                Double.parseDouble(items.get(i).asText().replace("inf", "Infinity")))));
            }
            return RespValue.array(items);
        } else if (command.equals("ACL LIST")) {
            return RespValue.array(
                    reply.asList(line -> RespValue.bulk(line.asText().replace(" sanitize-payload", ""))));
        }
        return command.startsWith("XINFO ") ? withoutLaterFields(reply) : reply;
    }

    private static RespValue withoutLaterFields(RespValue reply) {
        if (!(reply instanceof RespValue.Array array)) {
            return reply;
        }
        List<RespValue> kept = new ArrayList<>();
        for (Iterator<RespValue> items = array.items().iterator(); items.hasNext(); ) {
            RespValue item = items.next();
            if (LATER_FIELDS.contains(item)) {
                items.next();
            } else {
                kept.add(withoutLaterFields(item));
            }
        }
        return RespValue.array(kept);
    }
}
