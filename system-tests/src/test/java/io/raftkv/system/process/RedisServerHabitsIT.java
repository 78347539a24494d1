package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Peer;
import io.raftkv.testkit.Project;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts and stops a node as the scripts and the units for Redis do. */
@Tag("full")
class RedisServerHabitsIT {
    private static final String PRELUDE = """
            set -eu
            PATH=$ROOT/bin/redis:$ROOT/bin:$PATH
            own="--address 127.0.0.1:$NODE --shards 2"
            cli() { "$CLI" -s redis.sock "$@"; }
            await() { for _ in $(seq 1200); do eval "$1" && return; sleep 0.1; done; echo "never: $1"; exit 1; }
            trap 'kill -9 $(cat raftkv-data/LOCK) $(jobs -p) 2>/dev/null || true; cat log >&2 || true' EXIT
            """;

    @TempDir
    Path folder;

    private String run(String script) throws Exception {
        return Build.output(
                folder,
                List.of(
                        "env",
                        "-u",
                        "NOTIFY_SOCKET",
                        "ROOT=" + Project.ROOT,
                        "NODE=" + FreePorts.nextNode(),
                        "PORT=" + FreePorts.next(),
                        "CLI=" + Path.of(Peer.REDIS_8.program()).resolveSibling("redis-cli"),
                        "RAFTKV_JAVA_OPTS=" + JavaOptions.ofThisTest(),
                        "CORES=" + JavaOptions.cores(),
                        "bash",
                        "-c",
                        PRELUDE + script));
    }

    @Test
    void aDaemonWithOnlyASocket() throws Exception {
        assertThat(run("""
                echo 'unixsocketperm 770' | valkey-server <(printf 'daemonize yes\\nport 0\\nunixsocket redis.sock') $own --pidfile pid --logfile log -
                stat -c %a redis.sock
                pid=$(cat pid)
                kill -HUP $pid
                cli SET k v
                cli CONFIG GET port unixsocket unixsocketperm daemonize pidfile logfile | xargs
                cli CLIENT INFO | grep -o ' addr=[^ ]*\\|flags=U'
                for port in $NODE $((NODE + 1000)) $((NODE + 2000)); do
                    { "$CLI" -p $port PING || true; "$CLI" -p $port --tls --insecure PING || true; } 2>&1 | grep PONG || echo closed
                done
                printf 'SHUTDOWN ABORT\\nSHUTDOWN SAVE NOSAVE\\nMULTI\\nSHUTDOWN\\nEXEC' | cli | cut -c -16 | grep .
                await 'grep -q "no dashboard" log'
                mv log rotated
                cli SHUTDOWN NOSAVE
                await '[ ! -e pid ]'
                grep -o closed log
                ls -A
                """).lines())
                .containsExactly(
                        "770",
                        "OK",
                        "port 0 unixsocket redis.sock unixsocketperm 770 daemonize yes pidfile pid logfile log",
                        " addr=redis.sock:0",
                        "flags=U",
                        "closed",
                        "closed",
                        "closed",
                        "ERR No shutdown ",
                        "ERR syntax error",
                        "OK",
                        "ERR 'shutdown' c",
                        "EXECABORT Transa",
                        "closed",
                        "log",
                        "raftkv-data",
                        "rotated");
    }

    @Test
    @Tag("soak")
    void aSecondDaemonFailsAndARestartDoesNot() throws Exception {
        assertThat(run("""
                start() { redis-server $own --port $PORT --unixsocket redis.sock --daemonize yes --pidfile pid --logfile log; }
                start
                start 2>second || grep -o 'another node uses' second
                cmp pid raftkv-data/LOCK
                cli SET k v
                cli SHUTDOWN NOSAVE
                start
                kill -9 $(cat pid)
                start
                cli GET k
                """).lines()).containsExactly("another node uses", "OK", "v");
    }

    @Test
    @Tag("soak")
    void theFileOfAShutdownHasEachAcknowledgedWrite() throws Exception {
        assertThat(run("""
                start() { redis-server $own --port 0 --unixsocket redis.sock --daemonize yes --pidfile pid --logfile log --save 3600 1; }
                start
                for stop in 'cli SHUTDOWN' 'kill $(cat pid)'; do
                    rm -f counts
                    cli -r -1 INCR n >counts 2>/dev/null &
                    await '[ -s counts ]'
                    eval "$stop"
                    wait $! || true
                    await '[ ! -e pid ]'
                    rm -r raftkv-data
                    start
                    [ $(cli GET n) -ge $(grep -x '[0-9][0-9]*' counts | tail -1) ] && echo complete
                done
                """).lines()).containsExactly("complete", "complete");
    }

    @Test
    @Tag("soak")
    void aFailedSaveCancelsAShutdown() throws Exception {
        assertThat(run("""
                mkdir dumps
                echo 'user default on >secret ~* +@all' |
                    redis-server $own --port 0 --daemonize yes --logfile $PWD/log --aclfile /dev/stdin --dir dumps --data $PWD/raftkv-data --unixsocket $PWD/redis.sock
                rmdir dumps
                cli SHUTDOWN | grep -o NOAUTH
                export REDISCLI_AUTH=secret
                cli SHUTDOWN SAVE | grep .
                cli SET k v
                cli SHUTDOWN SAVE FORCE
                [ ! -e redis.sock ]
                grep -o 'this node continues' log
                """).lines())
                .containsExactly("NOAUTH", "ERR Errors trying to SHUTDOWN. Check logs.", "OK", "this node continues");
    }

    @Test
    @Tag("soak")
    void aDaemonReturnsWhileItWaitsForOthers() throws Exception {
        assertThat(run("redis-server $own --port $PORT --daemonize yes --logfile log --insecure --join 127.0.0.1:"
                        + FreePorts.nextNode() + " 2>&1"))
                .startsWith("waiting to join");
    }

    @ParameterizedTest
    @Tag("soak")
    @ValueSource(strings = {"", "@"})
    void systemdGetsItsMessagesAndSuccess(String namespace) throws Exception {
        Files.writeString(folder.resolve("mock.py"), """
                import os, socket
                mock = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
                mock.bind(os.environ["NOTIFY_SOCKET"].replace("@", "\\0", 1))
                print("bound", flush=True)
                for _ in range(2):
                    print(mock.recv(999).decode(), end="", flush=True)
                """);
        assertThat(run("export NOTIFY_SOCKET=" + namespace + "$PWD/notify\n" + """
                python3 mock.py >messages &
                await '[ -s messages ]'
                redis-server <(echo requirepass secret) $own --port $PORT --unixsocket redis.sock --supervised systemd --daemonize yes 2>log &
                await 'grep -q READY=1 messages'
                cli PING | grep -o NOAUTH
                kill $!
                wait $!
                await 'grep STOPPING messages'
                """)
                        .lines())
                .containsExactly("NOAUTH", "STOPPING=1");
    }

    @Test
    @Tag("soak")
    void aNewNodeOnDiskDemandsItsFiles() throws Exception {
        assertThat(
                        run(
                                "(ulimit -n 256; timeout 120 raftkv node $own --port $PORT --engine rocksdb 2>&1) || echo code $?"))
                .contains("too few files for the engine rocksdb", "code 1");
    }

    @Test
    @Tag("soak")
    void aNewNodeOnDiskDemandsTheFilesOfAllShards() throws Exception {
        assertThat(run("""
                node() { ulimit -n $1; exec timeout 120 raftkv node --address 127.0.0.1:$NODE --port $PORT --engine rocksdb --shards 128 2>log; }
                (node 700) || echo code $?
                more=$(sed -n 's/.*ulimit -n) by \\([0-9]*\\) or more.*/\\1/p' log | tail -1)
                node $((700 + ${more:?})) &
                await 'grep -qs dashboard log'
                "$CLI" -p $PORT SET k v
                "$CLI" -p $PORT INFO disk | grep disk_shards
                """).lines()).containsExactly("code 1", "OK", "disk_shards:128");
    }

    @Test
    @Tag("soak")
    void aSplitWaitsForItsFiles() throws Exception {
        assertThat(run("""
                node() { ulimit -n $1; exec raftkv node --address 127.0.0.1:$NODE --port $PORT --engine rocksdb --shards 16 2>log; }
                least=$((176 + 4 * CORES + 288 + 64))
                node $least &
                await 'grep -qs dashboard log'
                timeout 120 raftkv ctl split 0 >/dev/null 2>&1 &
                await 'grep -q "by 16 or more" log'
                raftkv ctl status | grep -o -m 1 'ulimit -n'
                "$CLI" -p $PORT SET k v
                "$CLI" -p $PORT SHUTDOWN NOSAVE
                wait %1
                node $((least + 16)) &
                await '"$CLI" -p $PORT INFO disk | grep -q disk_shards:17'
                """).lines()).containsExactly("ulimit -n", "OK");
    }

    @Test
    @Tag("soak")
    void aMoveWaitsForItsFiles() throws Exception {
        assertThat(run(threeNodes() + """
                raftkv node --key-file key --address 127.0.0.1:$NODE --port $PORT --shards 18 2>log &
                await 'grep -qs dashboard log'
                for i in 1 2; do
                    (ulimit -n $((176 + 4 * CORES + 288 + 64)); exec raftkv node --join 127.0.0.1:$NODE --key-file key --data data$i \\
                        --engine rocksdb --address 127.0.0.1:${NODES[i]} --port ${PORTS[i]} 2>>log) &
                done
                is_full() { "$CLI" -p ${PORTS[$1]} INFO disk 2>&1 | grep -q disk_shards:16; }
                await 'is_full 1 && is_full 2'
                await 'raftkv ctl status --output json | grep -q "waiting for room: [^ ]* can open too few files"'
                for port in ${PORTS[@]}; do "$CLI" -p $port SET k v; done
                is_full 1
                """).lines()).containsExactly("OK", "OK", "OK");
    }

    /** Returns the beginning of a script, with the ports and the key of three nodes. */
    private static String threeNodes() {
        return "NODES=($NODE %d %d) PORTS=($PORT %d %d); raftkv node key key >/dev/null 2>&1; "
                .formatted(FreePorts.nextNode(), FreePorts.nextNode(), FreePorts.next(), FreePorts.next());
    }

    /** Each of these clients needs a connection to the leader of each shard. */
    @Test
    @Tag("soak")
    void clientsWithCachesGetTheirConnectionsOrTheRemedy() throws Exception {
        assertThat(run(threeNodes() + """
                peers=$(printf '127.0.0.1:%s\\n' ${NODES[@]} | paste -sd ,)
                for i in 0 1 2; do
                    (ulimit -n $((392 + 4 * CORES)); exec raftkv node --peers $peers --key-file key --data data$i --shards 8 --shared-database 0 \\
                        --address 127.0.0.1:${NODES[i]} --port ${PORTS[i]} 2>>log) &
                done
                leads() { "$CLI" -p $1 INFO raft 2>&1 | tr -d '\\r' | xargs | grep -q 'raft_leads:[23] .*raft_shared_database:0'; }
                await 'leads $PORT && leads ${PORTS[1]} && leads ${PORTS[2]}'
                ask() { echo "$1" >&$client; read -r -t 30 reply <&$client; echo "$reply"; }
                for _ in $(seq 40); do
                    exec {client}<>/dev/tcp/127.0.0.1/$PORT
                    ask 'CLIENT TRACKING ON BCAST'
                done >replies
                await '"$CLI" -p $PORT CLIENT TRACKING ON BCAST | grep "ulimit -n" >>replies'
                for key in a b c d e f; do ask "SET $key v"; done >>replies
                grep -o '^+OK\\|ulimit -n' replies | sort -u
                grep -v '^+OK\\|ulimit -n' replies || true
                for port in ${PORTS[@]}; do "$CLI" -p $port MSET a 1 b 2 c 3 d 4 e 5 f 6; done
                """).lines()).containsExactlyInAnyOrder("+OK", "ulimit -n", "OK", "OK", "OK");
    }

    @ParameterizedTest
    @Tag("soak")
    @ValueSource(strings = {"engine=memory files=256", "engine=rocksdb files=$((560 + 4 * CORES))"})
    void clientsLeaveANodeItsOwnFiles(String variables) throws Exception {
        assertThat(run(variables + "\n" + """
                (ulimit -n $files; exec raftkv node --engine $engine --address 127.0.0.1:$NODE --port $PORT 2>log) &
                await 'grep -qs dashboard log'
                grep "maxclients is $("$CLI" -p $PORT CONFIG GET maxclients | tail -1) " log | grep -o 'ulimit -n'
                trap '' PIPE
                exec 3<>/dev/tcp/127.0.0.1/$PORT
                ask() { echo "$1" >&3; read -r -t 120 reply <&3; echo "$reply"; }
                ask PING
                for port in $PORT $NODE $((NODE + 1000)) $((NODE + 2000)); do
                    for i in $(seq 200); do
                        exec {client}<>/dev/tcp/127.0.0.1/$port
                        [ $i -gt 100 ] || echo PING >&$client || true
                    done
                done
                ask 'SET k v'
                ask 'ACL SETUSER ada'
                ask 'SET k w'
                grep 'Too many' log || kill -0 $!
                """).lines()).containsExactly("ulimit -n", "+PONG", "+OK", "+OK", "+OK");
    }
}
