# shellcheck shell=bash
# For scripts that need a small cluster. They continue in a temporary folder. At their end, it is removed with all started programs.
# Server N has the ports 741N and 841N. The variable `engine` chooses the engine, and the array `options` has further options of the servers.

raftkv=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/bin/raftkv
work=$(mktemp -d "${TMPDIR:-/tmp}/${0##*/}.XXXXXX")
cd "$work" || exit
declare -A pids
start() { # name, command ...
    "${@:2}" >> "$1.log" 2>&1 &
    pids[$1]=$!
}
end() {
    exec 2> /dev/null # The shell reports each killed process.
    kill -s KILL "${pids[@]}" || true
    wait
    rm -rf "$work"
}
trap end EXIT
fail() {
    tail -n 40 -- *.log >&2
    echo "${0##*/}: $*" >&2
    exit 1
}
await() { # command ...
    local deadline=$((SECONDS + 180))
    until "$@" 2> /dev/null; do
        [ $SECONDS -lt $deadline ] || fail "waited in vain for: $*"
        sleep 0.1
    done
}

# ------------------------------------------------------------------------------------------------------------- the servers
export RAFTKV_COORDINATORS=127.0.0.1:7410
options=()
server() { # number
    start "server-$1" "$raftkv" server --listen "127.0.0.1:741$1" --plain "841$1" --data "server-$1" --engine "${engine:-memory}" \
        "${options[@]}"
}
ctl() { "$raftkv" ctl "$@" > ctl.log 2>&1 || fail "ctl $* has failed"; }
status() { redis-cli -p "741$1" RKV.STATUS | sed -n "/^$2\$/{n;p}" | sed -n 1p; } # server, field of its first shard
find_leader() { for leader in 1 2 3; do ! leads $leader || return 0; done && false; }
leads() { [ "$(status "$1" state)" = serving ]; } # server
start_cluster() { # servers, shards, groups as for ctl setup; by default one group
    start coordinator "$raftkv" coordinator --listen 127.0.0.1:7410 --cluster-size 1 --data coordinator --shards "${2:-1}"
    for i in $(seq "$1"); do server "$i"; done
    local groups=("${@:3}")
    [ $# -gt 2 ] || groups=(1 "$(seq -s , -f :741%g "$1")")
    ctl setup --for 180s "${groups[@]}"
}
# A node is a server with its own coordinator node. Node N has the ports 641N for Redis clients and 741N, and the socket server-N.sock.
cluster_node() { # number
    mkdir -p "server-$1"
    start "server-$1" "$raftkv" node --port "641$1" --unixsocket "$work/server-$1.sock" --dir "server-$1" --key-file "$work/cluster.key" \
        --peers "$(seq -s , -f 127.0.0.1:741%g 3)" --address "127.0.0.1:741$1" "${options[@]}"
}
stop_at_once() { # name
    kill -s KILL "${pids[$1]}"
    wait "${pids[$1]}" 2> /dev/null || true
    unset "pids[$1]"
}
