#!/usr/bin/env bash
# Measures how long the split of a shard of 1 GB on three servers takes, and what clients notice of it:
#
#   1. almost without load
#   2. with writes that leave room on the machine
#   3. with clients that write as fast as they can
#
# Usage: bench/split.sh [memory|rocksdb] [bytes]     bytes: of a value, 1,000 by default
# Needs a build, 10 GB of memory and 10 GB on disk. Takes about seven minutes with the engine memory.
# All processes listen on 127.0.0.1. The script stops them at the end.
set -euo pipefail

engine=${1:-memory}
bytes=${2:-1000}
# shellcheck source=bench/processes.sh
source "$(dirname "$0")/processes.sh"

export RAFTKV_COORDINATORS=127.0.0.1:7430
start coordinator.log coordinator --listen 127.0.0.1:7430 --cluster-size 1 --data coordinator --shards 1
rate=10000
heap=-Xmx3g
if [ "$engine" = rocksdb ]; then
    rate=1000
    heap=-Xmx900m
fi
for i in 1 2 3; do
    RAFTKV_JAVA_OPTS=$heap start "server-$i.log" server --listen "127.0.0.1:743$i" --data "server-$i" --engine "$engine"
done
"$raftkv" ctl setup --shards 1 --have :7431,:7432,:7433 1 :7431,:7432,:7433 > /dev/null

measure() { # options of the load
    "$raftkv" bench --workload set --value-size "$bytes" --keys $((1000000000 / bytes)) --clients 4 --split 0 "$@"
}
merge() {
    "$raftkv" ctl merge 1 0 > /dev/null 2>&1
    "$raftkv" ctl wait --for 20m > /dev/null 2>&1
}
echo "== $engine, almost no load"
measure --rate 10 --warmup 5 --seconds 5
merge
echo "== $engine, $rate writes per second"
measure --rate $rate --in-flight 64 --warmup 10 --seconds 20
merge
echo "== $engine, as many writes as possible"
measure --in-flight 8 --pipeline 4 --warmup 10 --seconds 20
