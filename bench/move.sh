#!/usr/bin/env bash
# Measures how long the move of a shard of 1 GB to three other servers takes, and what clients notice of it:
#
#   1. almost without load
#   2. with writes that leave room on the machine
#   3. with clients that write as fast as they can
#
# Usage: bench/move.sh [memory|rocksdb] [keys]     keys: of 1,000 bytes each, 1,000,000 by default
# Needs a build, 16 GB of memory and 10 GB on disk. Takes about ten minutes with the engine memory, and twenty with rocksdb.
# All processes listen on 127.0.0.1. The script stops them at the end.
set -euo pipefail

engine=${1:-memory}
keys=${2:-1000000}
# shellcheck source=bench/processes.sh
source "$(dirname "$0")/processes.sh"

export RAFTKV_COORDINATORS=127.0.0.1:7420
start coordinator.log coordinator --listen 127.0.0.1:7420 --cluster-size 1 --data coordinator --shards 1
rate=15000
heap=-Xmx2500m
if [ "$engine" = rocksdb ]; then
    rate=1000
    heap=-Xmx900m
fi
for i in 1 2 3 4 5 6; do
    RAFTKV_JAVA_OPTS=$heap start "server-$i.log" server --listen "127.0.0.1:742$i" --data "server-$i" --engine "$engine"
done
servers=${pids[*]:1}
until "$raftkv" ctl wait --leader > /dev/null 2>&1; do sleep 0.2; done
"$raftkv" ctl setup 1 :7421,:7422,:7423 > /dev/null
"$raftkv" ctl wait > /dev/null
"$raftkv" ctl join 2 :7424,:7425,:7426 > /dev/null
"$raftkv" ctl wait > /dev/null
"$raftkv" ctl move 0 1 > /dev/null
"$raftkv" ctl wait > /dev/null

measure() { # group, options of the load
    "$raftkv" bench --workload set --value-size 1000 --keys "$keys" --clients 4 --pids "${servers// /,}" --move "0:$1" "${@:2}"
}
echo "== $engine, almost no load"
measure 2 --rate 10 --warmup 5 --seconds 5
echo "== $engine, $rate writes per second"
measure 1 --rate $rate --warmup 20 --seconds 20
echo "== $engine, as many writes as possible"
measure 2 --in-flight 8 --pipeline 4 --warmup 20 --seconds 20
