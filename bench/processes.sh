# shellcheck shell=bash
# For benchmarks that start processes of RaftKV. Changes to a temporary folder.
# When the benchmark ends, its processes are stopped and the folder is deleted.

raftkv=${RAFTKV:-$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)/bin/raftkv}
work=$(mktemp -d "${TMPDIR:-/tmp}/$(basename "$0" .sh).XXXXXX")
pids=()
trap 'kill "${pids[@]}" 2> /dev/null; wait; rm -rf "$work"' EXIT
cd "$work" || exit

start() { # log, arguments of raftkv
    "$raftkv" "${@:2}" > "$1" 2>&1 &
    pids+=($!)
}
