#!/usr/bin/env bash
# Compares RaftKV with its last release, Valkey and Kvrocks. Short measurements take turns, so that a slow moment of the machine
# affects all systems of a table. docs/reference/benchmarks.md describes the method.
#
# Usage: bench/side-by-side.sh [options] [part ...]
#   commands          writes and reads beside Valkey, the floor and the last release, and the first seconds
#   jobs              BullMQ beside Valkey and the last release, and its first 10,000 jobs
#   shards            16 shards beside one
#   followers         the plain port of a follower, and reads at followers
#   network           a round trip of 2 ms between the servers, with 1 GB of data
#   disk              the engine rocksdb beside Kvrocks
#   fill              1 GB beside Valkey: the time to write it, the memory, and the restart of a killed server
#   steady            ten minutes with 1 GB, at half of the highest rate
#   snapshots         that rate while all servers write snapshots
#   split             that rate while the shard splits
# The parts run in this order, and the last four share one cluster. Without a part, all of them run. That takes about 45 minutes.
#   --rounds N        measurements of each kind; the tables show their medians (default 3)
#   --seconds N       length of a measurement (default 2)
#   --steady N        length of the steady run in seconds (default 600)
#   --shards N        shards of RaftKV in the part `commands` (default 1, because Valkey has one master)
#   --value-size N    bytes of a value in the first four parts (default 100, at most 1,000)
#   --keys N          values of 1,000 bytes in the other parts (default 1000000); `disk` has three fifths of them
#   --short           one round with little warm-up; without a part, only `commands`
#   --write           writes each table to docs/reference/benchmarks.md when its part has ended, and at last the headlines to README.md
# Needs a build, the history of git, a C compiler, npm, redis-cli, pgrep, and micromamba to install the peers in target/peers.
# All processes listen on 127.0.0.1. The script stops them at the end.
set -euo pipefail
shopt -s inherit_errexit
export LC_NUMERIC=C

usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; }
refuse() { echo "side-by-side.sh: $*" >&2 && exit 2; }
all=(commands jobs shards followers network disk fill steady snapshots split)
rounds=3 seconds=2 steady=600 shards=1 value_size=100 keys=1000000 write=0 warm=20 usual=${all[*]} chosen=
while [ $# -gt 0 ]; do
    case $1 in
        --short) rounds=1 warm=4 usual=commands ;;
        --write) write=1 ;;
        --rounds | --seconds | --steady | --shards | --value-size | --keys)
            case ${2:-} in '' | *[!0-9]* | 0*) refuse "$1 needs a positive number" ;; esac
            option=${1#--}
            printf -v "${option/-/_}" %s "$2"
            shift
            ;;
        --help) usage && exit ;;
        *)
            [[ " ${all[*]} " = *" $1 "* ]] || { usage >&2 && exit 2; }
            chosen+=" $1"
            ;;
    esac
    shift
done
[ "$value_size" -le 1000 ] || refuse "--value-size allows at most 1000"
[ "$keys" -ge 1000 ] || refuse "--keys needs at least 1000"
[ "$write" = 0 ] || [ "$rounds $warm $shards $value_size $keys" = '3 20 1 100 1000000' ] ||
    refuse "--write needs the defaults that docs/reference/benchmarks.md describes"

here=$(cd "$(dirname "$0")/.." && pwd)
. "$here/bench/side-by-side/systems.sh"
. "$here/bench/side-by-side/results.sh"
. "$here/bench/side-by-side/parts.sh"
. "$here/bench/side-by-side/large.sh"

# The README also follows the tables that were written before a part failed.
finish() {
    trap '' INT TERM # A second signal must not leave processes or data behind.
    stop_all
    rm -rf "$work"
    trap - INT TERM
    [ "$has_written" = 0 ] || "$here/mvnw" -q -f "$here/pom.xml" -pl lib/raft -am test -Dtest=ReadmeFiguresTest -Draftkv.rewrite=true \
        -Dsurefire.failIfNoSpecifiedTests=false
}
has_written=0
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

for part in "${all[@]}"; do
    [[ " ${chosen:-$usual} " = *" $part "* ]] || continue
    echo "side-by-side.sh: the part $part begins after $SECONDS s" >&2
    "measure_$part" > "$work/table"
    cat "$work/table"
    echo
    if [ "$write" = 1 ]; then
        write_table bench/side-by-side.sh "$part" "$here/docs/reference/benchmarks.md"
        has_written=1
    fi
    [ -n "${servers[large]:-}" ] || stop_all
done
