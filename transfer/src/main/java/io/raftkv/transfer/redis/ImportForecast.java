package io.raftkv.transfer.redis;

import io.raftkv.transfer.Capacity;
import io.raftkv.transfer.Inspection;
import io.raftkv.transfer.MemoryEstimate;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What an import of saved files would find. It needs no cluster.
 *
 * <p>Threads: immutable.
 *
 * @param keys those of the snapshot that have not expired
 * @param usedBytes their memory in a server
 * @param commands the number of commands behind the snapshot, whose keys are not counted
 * @param commandBytes their length in the files
 * @param refusals why the import would fail. The numbers may then cover only a part of the files
 */
public record ImportForecast(long keys, long usedBytes, long commands, long commandBytes, List<String> refusals) {
    private static final int SHOWN_COMMANDS = 10;

    public static ImportForecast of(SavedFiles saved, Capacity capacity, TransferListener listener) {
        MemoryEstimate memory = new MemoryEstimate(capacity.level(), System.currentTimeMillis());
        Map<String, String> refusedCommands = new LinkedHashMap<>();
        List<String> refusals = new ArrayList<>();
        long[] commands = {0};
        long commandBytes = 0;
        try {
            Inspection.check(saved.snapshot(), capacity, memory, listener);
            for (SavedFiles.Commands some : saved.commands()) {
                commandBytes += some.to() - some.from();
                AppendOnlyImport.read(some, command -> {
                    commands[0]++;
                    String problem = command.isAboutScripts() ? null : Replay.problemOf(command, capacity);
                    if (problem != null && refusedCommands.size() < SHOWN_COMMANDS) {
                        refusedCommands.putIfAbsent(
                                command.name(), saved.name() + " has " + command + ", which " + problem);
                    }
                });
            }
        } catch (IOException e) {
            refusals.add(FailureText.of(e));
        }
        refusals.addAll(refusedCommands.values());
        return new ImportForecast(memory.keys(), memory.bytes(), commands[0], commandBytes, List.copyOf(refusals));
    }
}
