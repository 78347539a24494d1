# shellcheck shell=bash
# The parts of side-by-side.sh. Each function starts its systems, measures them, and prints its tables.
: "${here:?}" "${work:?}" "${rounds:?}" "${warm:?}" "${shards:?}" "${keys:?}"
declare -A port servers

# Connections with 64 key tags reach all shards.
tagged() { printf "${port[$1]}:%s\n" {1..64}; }
release_column() { last_release | sed 's/ .*//; s/^/release /'; }

measure_commands() {
    local loads=('1 1' '50 1' '256 1' '50 16') others=(hset zadd lpush xadd eval exec) shape options key op round
    local strict release leases valkey floor targets synced
    start_raftkv strict 3 "--shards $shards"
    mapfile -t strict < <(tagged strict)
    measure cold strict seconds=$((warm / 2)) "${strict[@]}"
    start_release release 3 "--shards $shards"
    mapfile -t release < <(tagged release)
    measure cold-release release seconds=$((warm / 2)) "${release[@]}"
    start_raftkv leases 3 "--shards $shards --reads lease"
    mapfile -t leases < <(tagged leases)
    start_valkey valkey
    mapfile -t valkey < <(tagged valkey)
    start_floor floor
    mapfile -t floor < <(tagged floor)
    for key in valkey floor leases release strict; do
        mapfile -t targets < <(tagged $key)
        unmeasured op=fill "${targets[@]}"
        case $key in
            leases) warm_up "$warm" op=get "${targets[@]}" ;;
            release | strict)
                warm_up $((warm / 2)) op=get "${targets[@]}"
                warm_up $((3 * warm / 2)) "${targets[@]}"
                warm_up $((warm / 2)) pipeline=16 "${targets[@]}"
                ;;
            *) continue ;;
        esac
        warm_up $((warm / 4)) op=get pipeline=16 "${targets[@]}"
    done

    for ((round = 0; round < rounds; round++)); do
        for shape in "${loads[@]}"; do
            options=(connections="${shape% *}" pipeline="${shape#* }") key=${shape/ /x}
            measure "set-$key" strict "${options[@]}" "${strict[@]}"
            measure "set-$key-release" release "${options[@]}" "${release[@]}"
            measure "set-$key-wait" valkey "${options[@]}" wait=1 "${valkey[@]}"
            measure "set-$key-waitaof" valkey "${options[@]}" waitaof=1 "${valkey[@]}"
            measure "set-$key-floor" floor "${options[@]}" "${floor[@]}"
            [ "$key" != 256x1 ] || continue
            measure "get-$key" strict op=get "${options[@]}" "${strict[@]}"
            measure "get-$key-release" release op=get "${options[@]}" "${release[@]}"
            measure "get-$key-leases" leases op=get "${options[@]}" "${leases[@]}"
            measure "get-$key-valkey" valkey op=get "${options[@]}" "${valkey[@]}"
            measure "get-$key-floor" floor op=get "${options[@]}" "${floor[@]}"
        done
    done
    for op in "${others[@]}"; do
        warm_up $((warm / 4)) op="$op" "${strict[@]}"
        measure "$op" strict op="$op" "${strict[@]}"
        measure "$op-wait" valkey op="$op" wait=1 "${valkey[@]}"
    done

    header "\`SET\`, in flight" RaftKV latency CPU "Valkey + \`WAIT\`" latency CPU ratio "Valkey + \`WAITAOF\`" ratio floor ratio \
        "$(release_column)" ratio
    for shape in "${loads[@]}"; do
        key=set-${shape/ /x}
        synced=$(ratio "$key" "$key-waitaof")
        [ "$shape" != '1 1' ] || synced= # Valkey waits for a timer here.
        row "$(in_flight "$shape")" "$(cells "$key")" "$(cells "$key-wait")" "$(ratio "$key" "$key-wait")" \
            "$(rate "$key-waitaof")" "$synced" "$(beside "$key" "$key-floor")" "$(beside "$key" "$key-release")"
    done
    echo
    header "\`GET\`, in flight" RaftKV latency CPU Valkey latency CPU ratio 'with leases' ratio floor ratio "$(release_column)" ratio
    for shape in '1 1' '50 1' '50 16'; do
        key=get-${shape/ /x}
        row "$(in_flight "$shape")" "$(cells "$key")" "$(cells "$key-valkey")" "$(ratio "$key" "$key-valkey")" \
            "$(rate "$key-leases")" "$(ratio "$key-leases" "$key-valkey")" "$(beside "$key" "$key-floor")" "$(beside "$key" "$key-release")"
    done
    echo
    header '50 in flight, one round' RaftKV latency CPU "Valkey + \`WAIT\`" latency CPU ratio
    for op in "${others[@]}"; do
        row "\`${op^^}\`" "$(cells "$op")" "$(cells "$op-wait")" "$(ratio "$op" "$op-wait")"
    done
    echo
    header "\`SET\`, 50 in flight" RaftKV latency CPU 'to the warm rate' "$(release_column)" ratio
    row "the first $((warm / 2)) s" "$(cells cold)" "$(ratio cold set-50x1)" "$(beside cold cold-release)"
}
in_flight() { [ "${1#* }" = 1 ] && echo "${1% *}" || echo "${1/ / × } pipelined"; }

measure_jobs() {
    local node=$here/examples/apps/node order=() round
    [ -d "$node/node_modules/bullmq" ] || npm ci --prefix "$node" --ignore-scripts --silent >&2
    start_valkey valkey
    start_raftkv raftkv 3 '--shards 16'
    start_release release 3 '--shards 16'
    local own=$((port[raftkv] + 1000)) old=$((port[release] + 1000)) other=${port[valkey]}
    # Node is warm after its first rounds with Valkey.
    order=("$other" "$other")
    for ((round = 0; round < warm / 4; round++)); do order+=("$own" "$old"); done
    for ((round = 0; round < rounds; round++)); do order+=("$own" "$old" "$other"); done
    node "$node/throughput.js" "${order[@]}" | tee "$work/jobs" >&2
    note jobs-cold "$(sed -n '3s/.* //p' "$work/jobs")"
    tail -n $((3 * rounds)) "$work/jobs" | sed "s/^$own/jobs/; s/^$old/jobs-release/; s/^$other/jobs-valkey/" >> "$work/results"
    header 'jobs per second' RaftKV Valkey ratio "$(release_column)" ratio 'first 10,000 jobs' 'to the warm rate'
    row BullMQ "$(rate jobs)" "$(beside jobs jobs-valkey)" "$(beside jobs jobs-release)" "$(rate jobs-cold)" "$(ratio jobs-cold jobs)"
}

measure_shards() {
    local name op round targets
    start_raftkv one 3 '--shards 1'
    start_raftkv spread 3 '--shards 16'
    start_raftkv together 3 '--shards 16'
    redis-cli -e -p "${port[together]}" config set leaders together > /dev/null
    await leads "${port[together]}" 16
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
    unmeasured op=fill "$first"
    unmeasured op=fill "$plain"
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

measure_network() {
    local options=(size=1000 keys="$keys") plain half
    delay=1000 start_raftkv raftkv 3 '--shards 1'
    plain=$((port[raftkv] + 1000))
    unmeasured op=fill "${options[@]}" "$plain"
    measure network-highest raftkv "${options[@]}" connections=256 seconds=$((warm / 2)) "$plain"
    measure network-alone raftkv "${options[@]}" connections=1 "$plain"
    half=$(($(figure network-highest 1) / 2))
    measure network-half raftkv "${options[@]}" connections=256 rate="$half" seconds="$warm" "$plain"
    header "\`SET\`" 'per second' latency CPU
    row 'one at a time' "$(cells network-alone)"
    row '256 in flight' "$(cells network-highest)"
    row 'half of that rate' "$(cells network-half)"
}

measure_disk() {
    local options=(size=1000 keys=$((keys * 3 / 5))) name op round
    RAFTKV_JAVA_OPTS=-Xmx256m start_raftkv raftkv 1 '--shards 1' --engine rocksdb
    start_kvrocks kvrocks
    for name in raftkv kvrocks; do
        unmeasured op=fill "${options[@]}" "${port[$name]}"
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
    row 'memory of the process, MB' "$(resident raftkv) | |" "$(resident kvrocks) | |" ''
}
