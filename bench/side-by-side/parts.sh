# shellcheck shell=bash
# The parts of side-by-side.sh. Each function starts its systems, measures them, and prints its tables.
: "${here:?}" "${work:?}" "${rounds:?}" "${warm:?}" "${shards:?}"
declare -A port servers

# Connections with 64 key tags reach all shards.
tagged() { printf "${port[$1]}:%s\n" {1..64}; }
warm_up() { # seconds, options and targets of load.c
    load seconds="$1" "${@:2}" > /dev/null
}

measure_commands() {
    local loads=('1 1' '50 1' '256 1' '50 16') others=(hset zadd lpush xadd eval exec) strict leases shape options key op round
    start_raftkv strict 3 "--shards $shards"
    mapfile -t strict < <(tagged strict)
    measure cold strict seconds=10 "${strict[@]}"
    start_raftkv leases 3 "--shards $shards --reads lease"
    mapfile -t leases < <(tagged leases)
    start_valkey valkey
    start_floor floor
    for key in strict leases valkey floor; do
        # shellcheck disable=SC2046 # One word for each target.
        load op=fill $(tagged $key)
    done
    for op in get "${others[@]}"; do warm_up $((warm / 5 + 1)) op="$op" "${strict[@]}"; done
    warm_up "$warm" "${strict[@]}"
    warm_up $((warm / 2)) pipeline=16 "${strict[@]}"
    warm_up "$warm" op=get "${leases[@]}"

    local valkey floor synced
    mapfile -t valkey < <(tagged valkey)
    mapfile -t floor < <(tagged floor)
    for ((round = 0; round < rounds; round++)); do
        for shape in "${loads[@]}"; do
            options=(connections="${shape% *}" pipeline="${shape#* }") key=${shape/ /x}
            measure "set-$key" strict "${options[@]}" "${strict[@]}"
            measure "set-$key-wait" valkey "${options[@]}" wait=1 "${valkey[@]}"
            measure "set-$key-waitaof" valkey "${options[@]}" waitaof=1 "${valkey[@]}"
            measure "set-$key-floor" floor "${options[@]}" "${floor[@]}"
            [ "$key" != 256x1 ] || continue
            measure "get-$key" strict op=get "${options[@]}" "${strict[@]}"
            measure "get-$key-leases" leases op=get "${options[@]}" "${leases[@]}"
            measure "get-$key-valkey" valkey op=get "${options[@]}" "${valkey[@]}"
            measure "get-$key-floor" floor op=get "${options[@]}" "${floor[@]}"
        done
    done
    for op in "${others[@]}"; do
        measure "$op" strict op="$op" "${strict[@]}"
        measure "$op-wait" valkey op="$op" wait=1 "${valkey[@]}"
    done

    header "\`SET\`, in flight" RaftKV latency CPU "Valkey + \`WAIT\`" latency CPU ratio "Valkey + \`WAITAOF\`" ratio floor ratio
    for shape in "${loads[@]}"; do
        key=set-${shape/ /x}
        synced=$(ratio "$key" "$key-waitaof")
        [ "$shape" != '1 1' ] || synced= # Valkey waits for a timer here.
        row "$(in_flight "$shape")" "$(cells "$key")" "$(cells "$key-wait")" "$(ratio "$key" "$key-wait")" \
            "$(rate "$key-waitaof")" "$synced" "$(rate "$key-floor")" "$(ratio "$key" "$key-floor")"
    done
    echo
    header "\`GET\`, in flight" RaftKV latency CPU Valkey latency CPU ratio 'with leases' ratio floor ratio
    for shape in '1 1' '50 1' '50 16'; do
        key=get-${shape/ /x}
        row "$(in_flight "$shape")" "$(cells "$key")" "$(cells "$key-valkey")" "$(ratio "$key" "$key-valkey")" \
            "$(rate "$key-leases")" "$(ratio "$key-leases" "$key-valkey")" "$(rate "$key-floor")" "$(ratio "$key" "$key-floor")"
    done
    echo
    header '50 in flight, one round' RaftKV latency CPU "Valkey + \`WAIT\`" latency CPU ratio
    for op in "${others[@]}"; do
        row "\`${op^^}\`" "$(cells "$op")" "$(cells "$op-wait")" "$(ratio "$op" "$op-wait")"
    done
    echo
    header "\`SET\`, 50 in flight" RaftKV latency CPU 'to the warm rate'
    row 'the first 10 s' "$(cells cold)" "$(ratio cold set-50x1)"
}
in_flight() { [ "${1#* }" = 1 ] && echo "${1% *}" || echo "${1/ / × } pipelined"; }

measure_jobs() {
    local node=$here/examples/apps/node order=() round
    [ -d "$node/node_modules/bullmq" ] || npm ci --prefix "$node" --ignore-scripts --silent >&2
    start_valkey valkey
    start_raftkv raftkv 3 '--shards 16'
    local own=$((port[raftkv] + 1000)) other=${port[valkey]}
    # Node is warm after its first rounds with Valkey.
    order=("$other" "$other" "$own")
    for ((round = 0; round < warm / 2; round++)); do order+=("$own"); done
    for ((round = 0; round < rounds; round++)); do order+=("$own" "$other"); done
    node "$node/throughput.js" "${order[@]}" | tee "$work/jobs" >&2
    note jobs-cold "$(sed -n '3s/.* //p' "$work/jobs")"
    tail -n $((2 * rounds)) "$work/jobs" | sed "s/^$own/jobs/; s/^$other/jobs-valkey/" >> "$work/results"
    header 'jobs per second' RaftKV Valkey ratio 'first 10,000 jobs' 'to the warm rate'
    row BullMQ "$(rate jobs)" "$(rate jobs-valkey)" "$(ratio jobs jobs-valkey)" "$(rate jobs-cold)" "$(ratio jobs-cold jobs)"
}

leads_all() { [ "$(redis-cli -p "$1" rkv.status | grep -cx serving)" = 16 ]; }
measure_shards() {
    local name op round targets
    start_raftkv one 3 '--shards 1'
    start_raftkv spread 3 '--shards 16'
    start_raftkv together 3 '--shards 16'
    redis-cli -e -p "${port[together]}" config set leaders together > /dev/null
    await leads_all "${port[together]}"
    for name in one spread together; do
        mapfile -t targets < <(tagged $name)
        warm_up $((2 * warm)) "${targets[@]}"
        warm_up $((warm / 2)) op=get "${targets[@]}"
    done
    for ((round = 0; round < rounds; round++)); do
        for op in set get; do
            for name in one spread together; do
                mapfile -t targets < <(tagged $name)
                measure "shards-$op-$name" "$name" op="$op" "${targets[@]}"
            done
        done
    done
    header '50 in flight' 'one shard' latency CPU '16 shards' latency CPU ratio "16, \`leaders together\`" latency CPU ratio
    for op in set get; do
        name=shards-$op
        row "\`${op^^}\`" "$(cells "$name-one")" "$(cells "$name-spread")" "$(ratio "$name-spread" "$name-one")" \
            "$(cells "$name-together")" "$(ratio "$name-together" "$name-one")"
    done
}

measure_followers() {
    start_raftkv raftkv 3 '--shards 1'
    local first=${port[raftkv]} plain=$((port[raftkv] + 1000)) round before
    servers[leader]=${servers[raftkv]%%,*}
    follower_reads() { redis-cli -e -p "$plain" config set follower-reads "$1" > /dev/null; }
    follower_round() {
        measure cluster-leader leader op=get "$first"
        measure cluster-followers leader op=get readonly=1 $((first + 1)) $((first + 2))
        measure plain-leader leader op=get "$plain"
        follower_reads no
        measure plain-forwarded leader op=get $((plain + 1)) $((plain + 2))
        follower_reads yes
        measure plain-followers leader op=get $((plain + 1)) $((plain + 2))
        measure set-leader leader "$plain"
        measure set-forwarded leader $((plain + 1)) $((plain + 2))
    }
    load op=fill "$first"
    load op=fill "$plain"
    before=$seconds seconds=$((warm / 5 + 1))
    follower_round
    seconds=$before
    : > "$work/results" # That was the warm-up.
    for ((round = 0; round < rounds; round++)); do follower_round; done
    header '50 in flight' 'per second' latency 'CPU of the leader'
    row "\`GET\` at the cluster port of the leader" "$(cells cluster-leader)"
    row "\`GET\` at the followers, after \`READONLY\`" "$(cells cluster-followers)"
    row "\`GET\` at the plain port of the leader" "$(cells plain-leader)"
    row "\`GET\` at the plain ports of the followers" "$(cells plain-forwarded)"
    row "the same with \`follower-reads\`" "$(cells plain-followers)"
    row "\`SET\` at the plain port of the leader" "$(cells set-leader)"
    row "\`SET\` at the plain ports of the followers" "$(cells set-forwarded)"
}

info() { redis-cli -p "$1" info everything | tr -d '\r' | sed -n "s/^$2://p"; } # port, field
# Prints the largest resident memory of the servers of a system, in MB.
resident() { # system, VmRSS or VmHWM
    local pid
    for pid in ${servers[$1]//,/ }; do awk -v field="$2:" '$1 == field { printf("%.0f\n", $2 * 1.024 / 1000) }' "/proc/$pid/status"; done |
        sort -n | tail -n 1
}
measure_size() {
    local data targets options=(size=1000 keys=1000000)
    start_raftkv raftkv 3 '--shards 16'
    mapfile -t targets < <(tagged raftkv)
    size_row() {
        data=$(($(info "${port[raftkv]}" used_memory) / 1000000))
        row "$1" "$data" "$(resident raftkv VmRSS)" "$(quotient "$(resident raftkv VmRSS)" "$data")"
    }
    header '1,000,000 values of 1,000 bytes' 'data, MB' 'largest server, MB' ratio
    load op=fill "${options[@]}" "${targets[@]}"
    size_row 'after they were written'
    warm_up "$warm" "${options[@]}" "${targets[@]}"
    size_row "after $warm s of overwriting"
}

measure_network() {
    local options=(size=1000 keys=1000000) plain half
    delay=1000 start_raftkv raftkv 3 '--shards 1'
    plain=$((port[raftkv] + 1000))
    load op=fill "${options[@]}" "$plain"
    measure network-highest raftkv "${options[@]}" connections=256 seconds=$((warm / 2)) "$plain"
    measure network-alone raftkv "${options[@]}" connections=1 "$plain"
    half=$(($(figure network-highest 1) / 2))
    at_half() { measure "$1" raftkv "${options[@]}" connections=256 rate="$half" seconds="$warm" "$plain"; }
    with_snapshots() { # key, servers
        # BGSAVE is refused while a snapshot is in progress.
        (while sleep 0.2; do for i in "${@:2}"; do redis-cli -p $((plain + i)) bgsave; done; done > "$work/$1") &
        started+=($!)
        at_half "$1"
        kill "${started[-1]}"
    }
    at_half network-half
    with_snapshots network-leader 0
    with_snapshots network-all 0 1 2
    header "\`SET\`" 'per second' latency CPU
    row 'one at a time' "$(cells network-alone)"
    row '256 in flight' "$(cells network-highest)"
    row 'half of that rate' "$(cells network-half)"
    row "the same while the leader writes snapshots ($(grep -c started "$work/network-leader") in $warm s)" "$(cells network-leader)"
    row "the same while all servers write snapshots ($(grep -c started "$work/network-all") in $warm s)" "$(cells network-all)"
}

measure_disk() {
    local options=(size=1000 keys=600000) name op round
    RAFTKV_JAVA_OPTS=-Xmx256m start_raftkv raftkv 1 '--shards 1' --engine rocksdb
    start_kvrocks kvrocks
    for name in raftkv kvrocks; do
        load op=fill "${options[@]}" "${port[$name]}"
        for op in set get; do warm_up $((warm / 2)) op="$op" "${options[@]}" "${port[$name]}"; done
    done
    for ((round = 0; round < rounds; round++)); do
        for op in set get; do
            for name in raftkv kvrocks; do measure "disk-$op-$name" "$name" op="$op" "${options[@]}" "${port[$name]}"; done
        done
    done
    header '50 in flight' RaftKV latency CPU Kvrocks latency CPU ratio
    for op in set get; do
        row "\`${op^^}\`" "$(cells "disk-$op-raftkv")" "$(cells "disk-$op-kvrocks")" "$(ratio "disk-$op-raftkv" "disk-$op-kvrocks")"
    done
    row 'memory of the process, MB' "$(resident raftkv VmRSS) | |" "$(resident kvrocks VmRSS) | |" ''
}
