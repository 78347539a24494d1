# shellcheck shell=bash
# Starts and stops the systems of side-by-side.sh. Each has a name, a port for its clients, and the pids of its servers.
: "${here:?is the root of the checkout}"

work=$(mktemp -d "${TMPDIR:-/tmp}/side-by-side.XXXXXX")
next_port=7100
declare -A port servers started pid_at

# Also kills their children: Valkey forks to rewrite its files.
kill_processes() { # pids
    local pid children
    for pid in "$@"; do
        if kill -s STOP "$pid" 2> /dev/null; then # It may have ended already.
            mapfile -t children < <(pgrep -P "$pid")
            kill -s KILL "$pid" "${children[@]}"
        fi
        wait "$pid" || true # A killed process has no exit code of its own.
        unset "started[$pid]"
    done 2> /dev/null
}
stop_all() {
    kill_processes "${!started[@]}"
    servers=()
    rm -rf "$work/data"
    sync -f "$work" # The deletion must not stall the syncs of the next system.
}

for program in floor load delay; do
    cc -O2 -Wall -Wextra -pthread -o "$work/$program" "$here/bench/side-by-side/$program.c"
done

fail() {
    tail -n 20 "$work"/data/*.log >&2
    echo "side-by-side.sh: $*" >&2
    exit 1
}
await() { # command ...
    local deadline=$((SECONDS + 300))
    until "$@" > /dev/null 2>&1; do
        [ $SECONDS -lt $deadline ] || fail "waited in vain for: $*"
        sleep 0.1
    done
}
listens() { : < "/dev/tcp/127.0.0.1/$1"; }
peer() { # folder, package, program; prints the path of the program
    local folder=$here/target/peers/$1
    [ -x "$folder/bin/$3" ] || micromamba create -q -y -p "$folder" -c conda-forge "$2" >&2
    echo "$folder/bin/$3"
}

last_release() { # prints its name and its commit
    awk -F '[|` ]+' '/^\| [0-9.]+ \| `[0-9a-f]+` \|/ { last = $2 " " $3 } END { print last }' "$here/docs/reference/releases.md"
}

info() { redis-cli -e -p "$1" info everything | tr -d '\r' | sed -n "s/^$2://p"; } # port, field
status() { redis-cli -e -p "$1" rkv.status | sed -n "/^$2\$/{n;p}"; } # port, field; prints a line for each shard
# Prints the largest resident memory of the servers of a system, in MB.
resident() { # system
    local pid
    for pid in ${servers[$1]//,/ }; do awk '$1 == "VmRSS:" { printf("%.0f\n", $2 * 1.024 / 1000) }' "/proc/$pid/status"; done |
        sort -n | tail -n 1
}

# Gives a system ten ports, from port[name] on.
reserve() { # name
    port[$1]=$((next_port += 10))
    mkdir -p "$work/data/$1"
}
start() { # name, command ...
    "${@:2}" >> "$work/data/$1.log" 2>&1 &
    started[$!]=$1
}
# Ends a process with SIGTERM, and returns its exit code.
end_process() { # pid
    kill "$1" && unset "started[$1]" && wait "$1"
}
start_server() { # name, number from 0, command ...
    start "$1" "${@:3}"
    servers[$1]+=${servers[$1]:+,}$!
    pid_at[$((port[$1] + $2))]=$!
}
kill_server() { # name, number
    local pid=${pid_at[$((port[$1] + $2))]}
    kill_processes "$pid"
    servers[$1]=$(tr , '\n' <<< "${servers[$1]}" | grep -vx "$pid" | paste -sd ,)
}

# The first server leads shard 0. Server i has the cluster port port[name] + i, and the plain port 1,000 above it.
# With the variable `delay`, the servers reach each other through a program that delays each direction by so many microseconds.
# With the variable `build`, the programs are those of that checkout.
start_raftkv() { # name, servers, options of the coordinator, further options of the servers ...
    reserve "$1"
    local i group=
    # shellcheck disable=SC2086 # Several options.
    start "$1" "${build:-$here}/bin/raftkv" coordinator --listen "$(coordinator "$1")" --cluster-size 1 --cluster-name "$1" \
        --data "$work/data/$1/coordinator" $3
    for ((i = 0; i < $2; i++)); do
        [ -z "${delay:-}" ] || start "$1" "$work/delay" "$delay" "$(announced "$1" $i):$((port[$1] + i))"
        start_raftkv_server "$1" $i "${@:4}"
        group+=${group:+,}127.0.0.1:$(announced "$1" $i)
    done
    ctl "$1" setup --for 120s --have "$group" 1 "$group"
    await leads "${port[$1]}" 1
}
start_raftkv_server() { # name, number, further options ...
    RAFTKV_COORDINATORS=$(coordinator "$1") start_server "$1" "$2" "${build:-$here}/bin/raftkv" server \
        --listen "127.0.0.1:$((port[$1] + $2))" --announce "127.0.0.1:$(announced "$1" "$2")" --plain $((port[$1] + 1000 + $2)) \
        --data "$work/data/$1/$2" "${@:3}"
}
coordinator() { echo "127.0.0.1:$((port[$1] + 9))"; } # name
announced() { echo $((port[$1] + $2 + (${delay:-0} > 0 ? 4 : 0))); } # name, number
ctl() { # name, arguments ...
    RAFTKV_COORDINATORS=$(coordinator "$1") "${build:-$here}/bin/raftkv" ctl "${@:2}" > "$work/data/$1.ctl.log" 2>&1 ||
        fail "$1: ctl ${*:2} has failed"
}
leads() { [ "$(status "$1" state | sed -n "1,$2p" | grep -cx serving)" = "$2" ]; } # port, number of shards from shard 0 on

# The last release, which the tests of upgrades use too.
start_release() { # as start_raftkv
    local commit build
    read -r _ commit < <(last_release)
    build=$("$here/.ci/build-release" "$commit")
    start_raftkv "$@"
}

start_valkey() { # name
    reserve "$1"
    local i
    for i in 0 1 2; do start_valkey_server "$1" $i; done
    await has_replicas "${port[$1]}"
}
start_valkey_server() { # name, number
    local program replica=()
    program=$(peer valkey-9 valkey-server=9.1.0 valkey-server)
    [ "$2" = 0 ] || replica=(--replicaof 127.0.0.1 "${port[$1]}")
    mkdir -p "$work/data/$1/$2"
    start_server "$1" "$2" "$program" --port $((port[$1] + $2)) --bind 127.0.0.1 --dir "$work/data/$1/$2" --save '' --appendonly yes \
        --appendfsync always --repl-diskless-sync-delay 0 "${replica[@]}"
}
has_replicas() { [ "$(printf 'SET a b\nWAITAOF 1 2 100\n' | redis-cli -p "$1" | tail -n 1)" = 2 ]; }

start_floor() { # name
    reserve "$1"
    local first=${port[$1]} i
    for i in 1 2; do
        start_server "$1" $i "$work/floor" "$work/data/$1/$i" $((first + i))
        await listens $((first + i))
    done
    start_server "$1" 0 "$work/floor" "$work/data/$1/0" "$first" $((first + 1)) $((first + 2))
    await listens "$first"
}

start_kvrocks() { # name
    reserve "$1"
    start_server "$1" 0 "$(peer kvrocks kvrocks=2.14.0 kvrocks)" --port "${port[$1]}" --bind 127.0.0.1 --dir "$work/data/$1" \
        --rocksdb.write_options.sync yes --rocksdb.block_cache_size 128 --rocksdb.compression no
    await listens "${port[$1]}"
}
