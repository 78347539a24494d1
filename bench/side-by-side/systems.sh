# shellcheck shell=bash
# Starts and stops the systems of side-by-side.sh. Each has a name, a port for its clients, and the pids of its servers.
: "${here:?is the root of the checkout}"

work=$(mktemp -d "${TMPDIR:-/tmp}/side-by-side.XXXXXX")
started=()
next_port=7100
declare -A port servers

stop_all() {
    if [ "${#started[@]}" -gt 0 ]; then
        kill -s KILL "${started[@]}" 2> /dev/null || true # Some have ended already.
        wait "${started[@]}" 2> /dev/null || true
    fi
    started=() servers=()
    rm -rf "$work/data"
}
trap 'stop_all; rm -rf "$work"' EXIT

for program in floor load delay; do
    cc -O2 -pthread -o "$work/$program" "$here/bench/side-by-side/$program.c"
done

fail() {
    tail -n 20 "$work"/data/*.log >&2
    echo "side-by-side.sh: $*" >&2
    exit 1
}
await() { # command ...
    local deadline=$((SECONDS + 120))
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

# Gives a system ten ports, from port[name] on.
reserve() { # name
    port[$1]=$((next_port += 10))
    mkdir -p "$work/data/$1"
}
start() { # name, command ...
    "${@:2}" >> "$work/data/$1.log" 2>&1 &
    started+=($!)
}
start_server() { # name, command ...
    start "$@"
    servers[$1]+=${servers[$1]:+,}$!
}

# The first server leads shard 0. Server i has the cluster port port[name] + i, and the plain port 1,000 above it.
# With the variable `delay`, the servers reach each other through a program that delays each direction by so many microseconds.
start_raftkv() { # name, servers, options of the coordinator, further options of the servers ...
    reserve "$1"
    local first=${port[$1]} raftkv=$here/bin/raftkv data=$work/data/$1 i announced group=
    local -x RAFTKV_COORDINATORS=127.0.0.1:$((first + 9))
    # shellcheck disable=SC2086 # Several options.
    start "$1" "$raftkv" coordinator --listen "$RAFTKV_COORDINATORS" --cluster-size 1 --cluster-name "$1" --data "$data/coordinator" $3
    for ((i = 0; i < $2; i++)); do
        announced=$((first + i + (${delay:-0} > 0 ? 4 : 0)))
        [ -z "${delay:-}" ] || start "$1" "$work/delay" "$delay" "$announced:$((first + i))"
        start_server "$1" "$raftkv" server --listen "127.0.0.1:$((first + i))" --announce "127.0.0.1:$announced" \
            --plain $((first + 1000 + i)) --data "$data/$i" "${@:4}"
        group+=${group:+,}127.0.0.1:$announced
    done
    "$raftkv" ctl setup --for 120s --have "$group" 1 "$group" > "$data.ctl.log" 2>&1 || fail "$1 does not start"
    await leads "$first" 0
}
leads() { # port, shard
    [ "$(redis-cli -p "$1" rkv.status | sed -n '/^state$/{n;p}' | sed -n "$(($2 + 1))p")" = serving ]
}

start_valkey() { # name
    reserve "$1"
    local program i replica=()
    program=$(peer valkey-9 valkey-server=9.1.0 valkey-server)
    for i in 0 1 2; do
        mkdir "$work/data/$1/$i"
        start_server "$1" "$program" --port $((port[$1] + i)) --bind 127.0.0.1 --dir "$work/data/$1/$i" --save '' --appendonly yes \
            --appendfsync always --repl-diskless-sync-delay 0 "${replica[@]}"
        replica=(--replicaof 127.0.0.1 "${port[$1]}")
    done
    await has_replicas "${port[$1]}"
}
has_replicas() { [ "$(printf 'SET a b\nWAITAOF 1 2 100\n' | redis-cli -p "$1" | tail -n 1)" = 2 ]; }

start_floor() { # name
    reserve "$1"
    local first=${port[$1]} i
    for i in 1 2; do
        start_server "$1" "$work/floor" "$work/data/$1/$i" $((first + i))
        await listens $((first + i))
    done
    start_server "$1" "$work/floor" "$work/data/$1/0" "$first" $((first + 1)) $((first + 2))
    await listens "$first"
}

start_kvrocks() { # name
    reserve "$1"
    start_server "$1" "$(peer kvrocks kvrocks=2.14.0 kvrocks)" --port "${port[$1]}" --bind 127.0.0.1 --dir "$work/data/$1" \
        --rocksdb.write_options.sync yes --rocksdb.block_cache_size 128 --rocksdb.compression no
    await listens "${port[$1]}"
}
