package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.metrics.ProcessFacts;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;

/** Executes MEMORY. Threads: the loops of the connections. */
final class MemoryCommands {
    private final ShardTable table;
    private final ServerMemory memory;
    private final ServerActivity activity;
    private final CommandHandler usage;

    /** @param usage executes MEMORY USAGE */
    MemoryCommands(ShardTable table, ServerMemory memory, ServerActivity activity, CommandHandler usage) {
        this.table = table;
        this.memory = memory;
        this.activity = activity;
        this.usage = usage;
    }

    SubcommandTable table() {
        return new SubcommandTable(KvCommands.get("memory"))
                .on("usage", usage)
                .on("stats", this::stats)
                .on("doctor", this::doctor)
                .on("purge", (connection, args, reply) -> reply.ok())
                .on("malloc-stats", this::heap);
    }

    private void stats(RespConnection connection, byte[][] args, Reply reply) {
        long used = memory.usedBytes();
        long keys = table.groups().stream().mapToLong(group -> group.keyCount()).sum();
        long data = dataBytes();
        reply.send(new Fields()
                .add("peak.allocated", activity.peakMemory())
                .add("total.allocated", used)
                .add("keys.count", keys)
                .add("keys.bytes-per-key", keys == 0 ? 0 : data / keys)
                .add("dataset.bytes", data)
                .add("dataset.percentage", percentage(data, used))
                .add("peak.percentage", percentage(used, activity.peakMemory()))
                .add("heap.used", heapBytes())
                .add("heap.max", Runtime.getRuntime().maxMemory())
                .toReply());
    }

    private static RespValue percentage(long part, long whole) {
        return new RespValue.DoubleValue(whole == 0 ? 0 : 100.0 * part / whole);
    }

    private long dataBytes() {
        long bytes = 0;
        for (ShardGroup group : table.groups()) {
            bytes += group.engine().heapBytes();
        }
        return bytes;
    }

    private static long heapBytes() {
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private void doctor(RespConnection connection, byte[][] args, Reply reply) {
        long used = memory.usedBytes();
        long most = memory.maxBytes();
        long percent = 100 * used / most;
        String text = "Data and requests take " + used + " bytes, " + percent + " % of maxmemory.\n";
        if (percent >= 100) {
            text += "Writes that need memory are refused. Delete keys, or give the servers a larger heap (-Xmx).\n";
        } else if (percent >= 80) {
            text += "Above maxmemory, writes that need memory are refused. Plan for a larger heap (-Xmx) or more"
                    + " servers.\n";
        }
        reply.send(new RespValue.Verbatim("txt", text));
    }

    private void heap(RespConnection connection, byte[][] args, Reply reply) {
        Runtime runtime = Runtime.getRuntime();
        reply.send(new RespValue.Verbatim(
                "txt",
                "heap used " + heapBytes() + ", committed " + runtime.totalMemory() + ", most " + runtime.maxMemory()
                        + " bytes\nprocess " + ProcessFacts.residentBytes() + " bytes\n"));
    }
}
