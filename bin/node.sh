# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154 # This file and bin/raftkv share their variables.
# The part of bin/raftkv for `raftkv node`. The class Launch is its other end.

trap '' HUP # As Redis, a node outlives its terminal. The JVM leaves an ignored signal as it is.

# With fewer files, Java would only report missing classes.
# shellcheck disable=SC3045 # A shell without these options skips the check.
if [ "$(ulimit -H -n 2>/dev/null)" -lt 128 ] 2>/dev/null; then
    die "this process can open only $(ulimit -H -n) files; raise that limit to 256 or more (ulimit -n)"
fi

# Sets the variables that Launch prints. The node finds its directives among them, and reads no source again.
read_settings() {
    shift
    raftkv_lines=$(short_java ${archive_flag:+"$archive_flag"} -Xlog:disable -cp "$jar" io.raftkv.cli.Main node --for-launcher "$@") || exit
    set -f
    IFS='
'
    for raftkv_line in $raftkv_lines; do
        case $raftkv_line in raftkv_*=*) export "${raftkv_line?}" ;; esac
    done
    unset IFS
    set +f
}

# Starts a program in a session of its own, and shows its messages until it has started or failed.
start_daemon() {
    if setsid -f true 2>/dev/null; then
        setsid -f "$@" 2>&1 >>"$raftkv_daemon_output"
    else
        ! command -v setsid >/dev/null || set -- setsid "$@" # That of BusyBox has no -f, and macOS has none.
        { "$@" 2>&1 >>"$raftkv_daemon_output" <&9 9<&- & } 9<&0 # The input may have a password, and & alone would drop it.
    fi | {
        while IFS= read -r raftkv_line; do
            case $raftkv_line in *raftkv_detached) exit 0 ;; esac
            printf '%s\n' "$raftkv_line" >&2
        done
        exit 1
    }
}

# A container may have a read-only root. Native sockets and imports then keep their nameless files in the working directory.
if raftkv_probe=$(mktemp /tmp/raftkv.XXXXXX 2>/dev/null); then rm "$raftkv_probe"; else raftkv_node_flags=-Djava.io.tmpdir=.; fi

# A check gets the heap of a start, but leaves the memory to the Redis beside it.
if [ "${2:-}" = check ]; then
    export raftkv_memory_rule="$outside_mib $heap_parts $all_parts"
    raftkv_node_flags="${raftkv_node_flags:-} -XX:-AlwaysPreTouch"
fi

# The first JVM takes time, so it runs only if the arguments can name maxmemory, RocksDB or daemonize.
case "$* " in
    node\ [!-]* | *\ -\ * | *[Mm][Aa][Xx][Mm][Ee][Mm]* | *[Ii][Nn][Cc][Ll][Uu][Dd][Ee]* | *[Rr][Oo][Cc][Kk][Ss]* | *[Dd][Aa][Ee][Mm][Oo][Nn]*) read_settings "$@" ;;
esac
[ -z "${raftkv_daemon_output:-}" ] || raftkv_start=start_daemon
