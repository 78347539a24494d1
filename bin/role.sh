# shellcheck shell=sh
# shellcheck disable=SC2329 # Some functions are called by eval, because a variable cannot name the descriptor of a redirection.
# The part of bin/raftkv for `raftkv lock` and `raftkv elect`. Java can pass neither descriptors nor SIGQUIT to a program. So Java
# only holds the role and decides, and three shells act for it. The class Launcher is the other end of their named pipes.
#
#   this shell   the process that the user sees. It gets the signals, and ends with the exit code of Java.
#   witness      tells Java whether a signal went to the whole process group, as Ctrl-C does. Then the program has it already.
#   runner       the parent of the program.
#
#   this shell --signals--> witness --events--> Java --orders--> runner --events--> Java
#
# The program stays in the process group of the caller, so terminals, pipelines and Ctrl-Z work as they do without raftkv.
# A shell ignores SIGINT and SIGQUIT for good in all that it starts with &. So the witness and the runner start in the foreground
# of a subshell, and kill that subshell.
#
# All variables begin with raftkv_, because an assignment would change an exported variable of the user.

raftkv_signals='HUP INT QUIT TERM USR1 USR2 ALRM WINCH'

# A shell can name only the descriptors up to 9, and those that are open belong to the program.
raftkv_choose_descriptors() {
    set --
    for raftkv_fd in 9 8 7 6 5 4 3; do
        { true >&"$raftkv_fd"; } 2>/dev/null || set -- "$@" "$raftkv_fd"
    done
    [ $# -ge 3 ] || die "fewer than three of the descriptors 3 to 9 are free; close some"
    raftkv_events=$1 raftkv_orders=$2 raftkv_spare=$3
    eval "true $raftkv_spare<&0" 2>/dev/null || exec </dev/null
    eval "true $raftkv_spare>&2" || exec 2>/dev/null
}

# Java must go on while the others are stopped or killed, and must take no signal that is meant for the program.
raftkv_become_java() {
    eval "exec <&$raftkv_spare $raftkv_spare<&-"
    # shellcheck disable=SC2086 # A list.
    trap '' $raftkv_signals TSTP TTIN TTOU
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS # They are meant for the program.
    export _JAVA_SR_SIGNUM=26 # SIGVTALRM in place of SIGUSR2, which the JVM would use for itself.
    export raftkv_role_flags="-Xrs -XX:+DisableAttachMechanism -Draftkv.role=$$,$raftkv_events,$raftkv_orders"
    # shellcheck disable=SC2154 # bin/raftkv sets it.
    set -- sh "$raftkv_home/bin/raftkv" "$@"
    if command -v setsid >/dev/null; then exec setsid "$@"; else exec "$@"; fi
}

# It is a shell of its own, without the name of this script. Otherwise `pkill raftkv` would look like a signal to the group.
# shellcheck disable=SC2016
raftkv_witness='
    for signal; do trap "woken=1 got_$signal=group" "$signal"; eval "got_$signal=alone"; done
    kill -s KILL "$PPID"
    while woken= signal=; read -r signal || [ -n "$woken" ]; do
        [ -z "$signal" ] || eval "echo signal $signal \$got_$signal; got_$signal=alone"
    done'

raftkv_runner() {
    # shellcheck disable=SC2086 # A list.
    trap raftkv_woken=1 $raftkv_signals
    kill -s KILL "$raftkv_subshell"
    echo "runner $(exec sh -c 'echo "$PPID"')" >&"$raftkv_events"
    while [ "$1" != -- ]; do shift; done
    shift
    # A signal interrupts read, and bash then leaves the old line in the variables.
    while raftkv_woken='' raftkv_order=''; read -r raftkv_order raftkv_mark raftkv_changes <&"$raftkv_orders" || [ -n "$raftkv_woken" ]; do
        case $raftkv_order in
            ping) echo awake >&"$raftkv_events" ;;
            start)
                (raftkv_become_program "$@")
                echo "ended $?" >&"$raftkv_events"
                ;;
        esac
    done
}

raftkv_become_program() {
    # ProcessFamily explains the mark. Shells differ in the name of this limit, and only Linux has it.
    # shellcheck disable=SC3045
    ulimit -S -x "$raftkv_mark" || ulimit -S -w "$raftkv_mark"
    echo "started $(exec sh -c 'echo "$PPID"')" >&"$raftkv_events"
    eval "exec 2>&$raftkv_spare $raftkv_spare>&- $raftkv_events>&- $raftkv_orders>&-"
    case $1 in
        */*) [ -f "$1" ] && [ -x "$1" ] ;;
        *) command -v -- "$1" >/dev/null ;;
    esac || {
        printf 'raftkv: cannot run %s: no such program, or it is not executable\n' "$1" >&2
        exit 127
    }
    case $1 in *=*) set -- nice -n 0 "$@" ;; esac # env would take the name for a variable.
    # shellcheck disable=SC2034 # The changes can contain it.
    raftkv_newline='
'
    eval "exec env $raftkv_changes \"\$@\""
}

raftkv_choose_descriptors
raftkv_pipes=$(mktemp -d 2>/dev/null || mktemp -d /dev/shm/raftkv.XXXXXX) || die "cannot create a temporary folder; set TMPDIR"
mkfifo "$raftkv_pipes/events" "$raftkv_pipes/orders" "$raftkv_pipes/signals" || die "cannot create pipes in $raftkv_pipes; set TMPDIR"

# Each pipe is first opened in both directions, so no opening blocks. The runner reads until Java ends, the witness until this shell
# ends. The standard error of both is discarded: a shell reports there each child that a signal has ended.
eval "exec $raftkv_events<>\"\$raftkv_pipes/events\" $raftkv_orders<>\"\$raftkv_pipes/orders\""
raftkv_start_runner() (
    eval "exec $raftkv_orders<\"\$raftkv_pipes/orders\""
    raftkv_subshell=$(exec sh -c 'echo "$PPID"')
    (raftkv_runner "$@")
    exit
)
eval "raftkv_start_runner \"\$@\" $raftkv_spare>&2 2>/dev/null"
eval "{ raftkv_become_java \"\$@\" & } $raftkv_spare<&0"
raftkv_java=$!

raftkv_to_witness=$raftkv_orders
eval "exec $raftkv_to_witness<>\"\$raftkv_pipes/signals\""
raftkv_start_witness() (
    eval "exec <\"\$raftkv_pipes/signals\" >&$raftkv_events $raftkv_to_witness>&-"
    # shellcheck disable=SC2086 # A list.
    sh -c "$raftkv_witness" witness $raftkv_signals
    exit
)
raftkv_start_witness 2>/dev/null
rm -r "$raftkv_pipes"

raftkv_last=
for raftkv_signal in $raftkv_signals; do
    # shellcheck disable=SC2064 # The name of the signal is meant to be expanded now.
    trap "raftkv_woken=1 raftkv_last=$raftkv_signal; echo $raftkv_signal >&$raftkv_to_witness" "$raftkv_signal"
done
while
    raftkv_woken=
    wait "$raftkv_java" 2>/dev/null
    raftkv_code=$?
    [ "$raftkv_code" -gt 128 ] && [ -n "$raftkv_woken" ]
do :; done

# After Ctrl-C, a calling script ends only if its command has died of the signal.
if [ "$raftkv_code $raftkv_last" = '130 INT' ]; then
    trap - INT
    kill -s INT $$
fi
exit "$raftkv_code"
