#!/usr/bin/env bash
# Compares RaftKV with Valkey and Kvrocks. The systems of a table run at the same time on this machine and are measured in turns, so
# that a slow moment of the machine affects all of them. docs/benchmarks.md describes the method.
#
# Usage: bench/side-by-side.sh [options] [part ...]
#   commands          writes and reads beside Valkey and the floor, and the first seconds
#   jobs              BullMQ beside Valkey, and its first 10,000 jobs
#   shards            16 shards beside one
#   followers         the plain port of a follower, and reads at followers
#   size              the memory for 1 GB of data
#   network           a round trip of 2 ms between the servers, with 1 GB of data
#   disk              the engine rocksdb beside Kvrocks
# Without a part, all of them run. That takes about 25 minutes.
#   --rounds N        measurements of each kind; the tables show their medians (default 3)
#   --seconds N       length of a measurement (default 3)
#   --shards N        shards of RaftKV in the part `commands` (default 1, because Valkey has one master)
#   --value-size N    bytes of a value, except in the last three parts (default 100, at most 1,000)
#   --short           one round of two seconds with little warm-up; without a part, only `commands`
#   --write           writes the tables to docs/benchmarks.md, and their headlines to README.md
# Needs a build, a C compiler, npm, redis-cli, and micromamba to install the peers in target/peers.
# All processes listen on 127.0.0.1. The script stops them at the end.
set -euo pipefail

usage() { sed -n '2,21s/^# \{0,1\}//p' "$0"; }
refuse() { echo "side-by-side.sh: $*" >&2 && exit 2; }
all=(commands jobs shards followers size network disk)
rounds=3 seconds=3 shards=1 value_size=100 write=0 warm=20 parts=()
while [ $# -gt 0 ]; do
    case $1 in
        --short) rounds=1 seconds=2 warm=4 all=(commands) ;;
        --write) write=1 ;;
        commands | jobs | shards | followers | size | network | disk) parts+=("$1") ;;
        --rounds | --seconds | --shards | --value-size)
            case ${2:-} in '' | *[!0-9]* | 0*) refuse "$1 needs a positive number" ;; esac
            option=${1#--}
            printf -v "${option/-/_}" %s "$2"
            shift
            ;;
        --help) usage && exit ;;
        *) usage >&2 && exit 2 ;;
    esac
    shift
done
[ "$value_size" -le 1000 ] || refuse "--value-size allows at most 1000"
[ "$write" = 0 ] || [ "$rounds $shards $value_size" = '3 1 100' ] || refuse "--write needs the defaults that docs/benchmarks.md describes"
[ "${#parts[@]}" -gt 0 ] || parts=("${all[@]}")

here=$(cd "$(dirname "$0")/.." && pwd)
. "$here/bench/side-by-side/systems.sh"
. "$here/bench/side-by-side/results.sh"
. "$here/bench/side-by-side/parts.sh"

# Replaces the text between the two marks of a part.
write_table() { # part
    local page=$here/docs/benchmarks.md
    awk -v part="$1" -v table="$work/table" '
        $0 == "<!-- end of " part " -->" { skip = 0 }
        !skip { print }
        $0 == "<!-- written by bench/side-by-side.sh " part " -->" {
            skip = 1; print ""; while ((getline line < table) > 0) print line; print ""
        }' "$page" > "$work/page"
    cat "$work/page" > "$page"
}

for part in "${parts[@]}"; do
    "measure_$part" > "$work/table"
    stop_all
    cat "$work/table"
    echo
    [ "$write" = 0 ] || write_table "$part"
done
[ "$write" = 0 ] || "$here/mvnw" -q -f "$here/pom.xml" -pl lib/raft -am test -Dtest=ReadmeFiguresTest -Draftkv.rewrite=true \
    -Dsurefire.failIfNoSpecifiedTests=false
