package io.raftkv.kvserver.across;

import io.raftkv.kvserver.apply.ScriptDigests;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.script.Script;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the scripts of one request in the shards that have them. EVAL stores a script in one shard, but a plain client may name it anywhere.
 * Servers keep no texts, so SCRIPT FLUSH concerns only the shards (docs/adr/0048).
 *
 * <p>Threads: the loop of the connection.
 */
public final class ScriptSearch {
    /** Longer than an election. The request may not need the silent shard at all. */
    private static final int PATIENCE_MS = 5_000;

    /** For the other shards after that, because a whole group may be down. */
    private static final int SHORT_PATIENCE_MS = 250;

    private record Place(int shard, String digest) {}

    private final Routes routes;
    private final DatabaseShards shards;
    private final Reply reply;

    /** The shards to ask, without those that have not replied. */
    private final List<Integer> asked;

    /** By digest. Bounded by the request, and by what the shards may store. */
    private final Map<String, byte[]> texts = new HashMap<>();

    /** By digest. No shard stores an invalid text, so each of its uses would cost a further refusal. */
    private final Map<String, Boolean> isValid = new HashMap<>();

    /** The error of a shard that has not replied. */
    private @Nullable RespValue silence;

    private boolean hasMissed;

    ScriptSearch(Routes routes, DatabaseShards shards, int database, Reply reply) {
        this.routes = routes;
        this.shards = shards;
        this.reply = reply;
        this.asked = new ArrayList<>(routes.withScripts(database).boxed().toList());
    }

    /** Returns an error if a script was not found, and a shard that may have it has not replied. Otherwise null. */
    public @Nullable RespValue doubt() {
        return hasMissed ? silence : null;
    }

    /**
     * Looks for scripts.
     *
     * @param digests in lower case
     * @param found receives the texts by digest
     */
    public void find(Collection<String> digests, Consumer<Map<String, byte[]>> found) {
        findNext(digests.stream().filter(ScriptDigests::isDigest).iterator(), () -> found.accept(texts));
    }

    private void findNext(Iterator<String> digests, Runnable end) {
        if (digests.hasNext()) {
            ask(digests.next(), 0, () -> reply.connection().eventLoop().execute(() -> findNext(digests, end)));
        } else {
            end.run();
        }
    }

    /** Asks one shard after the other, so that only one copy of a text travels. */
    private void ask(String digest, int index, Runnable end) {
        if (index == asked.size()) {
            hasMissed = true;
            end.run();
            return;
        }
        int patienceMs = silence == null ? PATIENCE_MS : SHORT_PATIENCE_MS;
        shards.client(asked.get(index)).repeat(new AcrossWork.FindScript(digest), patienceMs, reply, value -> {
            if (value instanceof RespValue.Bulk text) {
                texts.put(digest, text.bytes());
                isValid.put(digest, true);
                end.run();
            } else if (value.isError()) {
                silence = value;
                asked.remove(index);
                ask(digest, index, end);
            } else {
                ask(digest, index + 1, end);
            }
        });
    }

    /**
     * Prepares the repetition of commands that a shard has refused with {@link ScriptDigests#MISSING}. Each call replaces at least one
     * EVALSHA, so the repetitions end.
     *
     * @param then receives commands with the same effects and replies
     */
    public void complete(List<Queued> commands, Consumer<List<Queued>> then) {
        Set<String> given = new HashSet<>();
        Set<String> wanted = new LinkedHashSet<>();
        for (Queued call : commands) {
            byte[] text = ScriptDigests.textIn(call);
            String digest = ScriptDigests.digestIn(call);
            if (text != null) {
                given.add(Script.digestOf(text));
            } else if (digest != null && !given.contains(digest)) {
                wanted.add(digest);
            }
        }
        find(wanted, found -> then.accept(withTexts(commands)));
    }

    private List<Queued> withTexts(List<Queued> commands) {
        Set<Place> supplied = new HashSet<>();
        List<Queued> completed = new ArrayList<>(commands.size());
        for (Queued call : commands) {
            byte[] text = ScriptDigests.textIn(call);
            if (text != null) {
                texts.put(Script.digestOf(text), text); // Only for the later commands.
            }
            completed.add(withText(call, supplied));
        }
        return completed;
    }

    /** Only the first use in each shard carries the text. */
    private Queued withText(Queued call, Set<Place> supplied) {
        String digest = ScriptDigests.digestIn(call);
        if (digest == null || !ScriptDigests.isDigest(digest)) {
            return call;
        }
        byte[] text = texts.get(digest);
        if (text == null || !isValid.computeIfAbsent(digest, ofRequest -> Script.compiles(text))) {
            return ScriptDigests.asUnknown(call);
        }
        int shard = routes.shardOf(call);
        return shard < 0 || supplied.add(new Place(shard, digest)) ? ScriptDigests.withText(call, text) : call;
    }
}
