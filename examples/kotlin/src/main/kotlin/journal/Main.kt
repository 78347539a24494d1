package journal

import io.raftkv.raft.Bytes
import io.raftkv.raft.Completion
import io.raftkv.raft.RaftException
import io.raftkv.raft.RaftGroup
import io.raftkv.raft.RaftOptions
import io.raftkv.raft.memory.MemoryDisk
import io.raftkv.raft.memory.MemoryNetwork
import io.raftkv.raft.server.RaftServer
import java.io.IOException
import java.util.concurrent.CompletableFuture
import java.util.concurrent.CompletionStage
import java.util.concurrent.TimeUnit

private val IDS = 1L..3L
private const val LIMIT_SECONDS = 60L

/** Kotlin does not check exceptions. This program throws an IOException from a completion, a query and apply. */
fun main() = throwEverywhere(::println)

fun throwEverywhere(report: (String) -> Unit) {
    val network = MemoryNetwork()
    val servers = IDS.map { start(it, network) }
    try {
        val journals = servers.map { Journal() }
        val groups = servers.zip(journals) { server, journal -> server.openGroup(1, journal) }
        val leader = await { groups.find { it.isLeader } }

        // Commands of one task share a log entry.
        val second =
            CompletableFuture.supplyAsync(
                {
                    leader.propose(Bytes.utf8("a"), ThrowingCompletion)
                    leader.propose(Bytes.utf8("b"))
                },
                leader.loop(),
            )
        report("after a completion has thrown: ${second.result().result()}")
        await { journals.takeIf { all -> all.all { it.text == "ab" } } }

        val read = leader.read<String> { throw IOException("thrown by a query") }
        report("the read fails: ${read.handle { _, failure -> failure }.result()}")

        val follower = groups.indexOfFirst { it !== leader }
        journals[follower].isBroken = true
        report("the others continue: ${leader.propose(Bytes.utf8("c")).result()}")
        report("the follower has stopped at ${journals[follower].text}: ${failureOf(groups[follower])}")
    } finally {
        servers.forEach { it.close() }
    }
}

private object ThrowingCompletion : Completion {
    override fun succeeded(result: Any?) = throw IOException("thrown by a completion")

    override fun failed(failure: RaftException) = throw failure
}

private fun start(id: Long, network: MemoryNetwork): RaftServer {
    // Long time-outs keep the leader, so that this program need not repeat a command.
    val options =
        RaftOptions().with {
            it.electionMinMs = 3000
            it.electionMaxMs = 4000
        }
    val builder = RaftServer.builder().clusterId("journal").serverId(id).options(options)
    IDS.forEach { builder.peer(it, "server-$it:1") }
    return builder.inMemory(network, MemoryDisk()).start()
}

private fun failureOf(group: RaftGroup) = await { group.status().failure() }.cause()

private fun <T> CompletionStage<T>.result(): T = toCompletableFuture().get(LIMIT_SECONDS, TimeUnit.SECONDS)

/** Returns the first value that is not null. */
private fun <T : Any> await(value: () -> T?): T {
    val end = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS)
    while (true) {
        value()?.let {
            return it
        }
        check(System.nanoTime() - end < 0) { "nothing happened for $LIMIT_SECONDS s" }
        Thread.sleep(10)
    }
}
