# shellcheck shell=bash
# The parts of side-by-side.sh with 1 GB of data. They share the cluster `large`: three servers with one shard.
: "${work:?}" "${warm:?}" "${keys:?}" "${steady:?}"
declare -A port servers

values=(size=1000 keys="$keys")
# The keys have no tag. They lie in all slots, so that a split can move them in small batches.
untagged() { echo "${port[$1]}:"; } # system

# Prints the number of the first server of `large` with this role.
server_with() { # role
    local i
    for i in 0 1 2; do
        if [ "$(status $((port[large] + i)) role)" = "$1" ]; then echo $i && return; fi
    done
    fail "no server is $1"
}

# Fills a new system, overwrites values for a while, and notes its memory.
fill() { # system, further options of load.c
    local data
    measure "fill-$1" "$1" op=fill "${values[@]}" "${@:2}" "$(untagged "$1")"
    warm_up $((warm / 2)) "${values[@]}" "${@:2}" "$(untagged "$1")"
    data=$(info "${port[$1]}" used_memory)
    note "data-$1" $((data / 1000000))
    note "resident-$1" "$(resident "$1")"
}
start_large() {
    start_raftkv large 3 '--shards 1'
    fill large
}

# Notes the milliseconds from the start of a killed server until it has all keys, also one that was written while it was down.
restart() { # system, raftkv or valkey, number of the leader, number of the server
    local leader=$((port[$1] + $3)) began
    kill_server "$1" "$4"
    [ "$(redis-cli -e -p "$leader" set missed yes)" = OK ] || fail "$1 takes no write without its server $4"
    began=$(date +%s%3N)
    "start_$2_server" "$1" "$4"
    await "is_whole_$2" $((port[$1] + $4)) "$leader"
    note "restart-$1" $(($(date +%s%3N) - began))
}
is_whole_valkey() { # port, port of the leader
    [ "$(redis-cli -p "$1" get missed)" = yes ] && [ "$(redis-cli -p "$1" dbsize)" = "$(redis-cli -p "$2" dbsize)" ]
}
is_whole_raftkv() { # port, port of the leader
    [ "$(status "$1" keys)" = $((keys + 1)) ] && [ "$(status "$1" applied)" -ge "$(status "$2" commit)" ]
}

# The systems run one after the other, because both go on writing files when their load has ended.
measure_fill() {
    local leader follower
    start_valkey valkey
    fill valkey wait=1
    await has_replicas "${port[valkey]}"
    restart valkey valkey 0 2
    stop_all
    start_large
    ctl large wait --for 5m
    leader=$(server_with leader)
    follower=$(server_with follower)
    restart large raftkv "$leader" "$follower"

    header "$(grouped "$keys") values of 1,000 bytes" RaftKV Valkey ratio
    row 'filling a new cluster, s' "$(length fill-large)" "$(length fill-valkey)" "$(ratio fill-large fill-valkey)"
    row 'a killed server is whole again, s' "$(short "$(figure restart-large 1)" 1000)" "$(short "$(figure restart-valkey 1)" 1000)" \
        "$(ratio restart-valkey restart-large)"
    row "\`used_memory\`, MB" "$(rate data-large)" "$(rate data-valkey)" ''
    row 'largest process, MB' "$(rate resident-large)" "$(rate resident-valkey)" "$(ratio resident-valkey resident-large)"
}

# Starts the cluster and measures its highest rate, unless an earlier part has done so.
prepare_large() {
    [ -n "${servers[large]:-}" ] || start_large
    [ -z "${half_rate:-}" ] || return 0
    warm_up "$warm" "${values[@]}" "$(untagged large)"
    measure highest large "${values[@]}" seconds="$warm" "$(untagged large)"
    half_rate=$(($(figure highest 1) / 2))
}

# Measures writes at half of the highest rate for as long as a command runs.
at_half_rate() { # key, command ...
    start "$1" "$work/load" "${values[@]}" connections=256 rate="$half_rate" seconds=1000000 mayfail=1 pids="${servers[large]}" \
        "$(untagged large)"
    load_pid=$!
    "${@:2}"
    end_process "$load_pid" || fail "the load has failed during: ${*:2}"
    sed '$d' "$work/data/$1.log" >&2 # The first error reply, if there was one.
    note "$1" "$(tail -n 1 "$work/data/$1.log")"
}
waits_header() { header "$1" 'per second' latency 'longest wait' errors "${@:2}"; }
waits() { echo "$(rate "$1") | $(latency "$1") | $(longest "$1") | $(figure "$1" 6)"; }

# Lists the newest snapshot of each server once in a second.
watch_snapshots() { # seconds
    local end=$((SECONDS + $1)) i index
    while [ $SECONDS -lt $end ]; do
        kill -0 "$load_pid" || fail "the load has ended early"
        for i in 0 1 2; do
            index=$(status $((port[large] + i)) snapshot)
            echo "$i $index"
        done
        sleep 1
    done > "$work/snapshots"
}
measure_steady() {
    prepare_large
    at_half_rate steady watch_snapshots "$steady"
    waits_header "\`SET\`, steady" 'p99.9 to p50' 'snapshots of all servers'
    row "the highest rate, for $warm s" "$(rate highest)" "$(latency highest)" '' '' '' ''
    row "half of it, for $steady s" "$(waits steady)" "$(short "$(figure steady 4)" "$(figure steady 2)")" \
        $(($(sort -u "$work/snapshots" | wc -l) - 3))
}

has_snapshot() { [ "$(status "$1" snapshot)" -ge "$2" ]; } # port, least index
# BGSAVE is refused until the one before it has ended.
begins_snapshot() { [ "$(redis-cli -p "$1" bgsave)" = 'Background saving started' ]; } # port
# Two of them, so that the measurement includes the removal of the files that the first one replaces.
write_snapshots() {
    local i applied=()
    for _ in 1 2; do
        for i in 0 1 2; do
            applied[i]=$(status $((port[large] + i)) applied)
            await begins_snapshot $((port[large] + i))
        done
        for i in 0 1 2; do await has_snapshot $((port[large] + i)) "${applied[i]}"; done
    done
}
measure_snapshots() {
    prepare_large
    at_half_rate snapshots write_snapshots
    waits_header "\`SET\`, with snapshots" 'length, s'
    row 'all servers write two each' "$(waits snapshots)" "$(length snapshots)"
}

measure_split() {
    prepare_large
    # The load keeps no map of the slots, so both shards need the same leader.
    redis-cli -e -p "${port[large]}" config set leaders together > /dev/null
    await leads "${port[large]}" 1
    at_half_rate split ctl large split 0
    waits_header "\`SET\`, with a split" 'length, s'
    row 'half of the keys move' "$(waits split)" "$(length split)"
}
