#!/bin/sh
# Starts a RaftKV cluster on this machine, opens its shell, and stops the cluster when the shell ends. See --help.
set -u

usage() {
    cat <<'TEXT'
Usage: FastTest/start.sh [options]

Builds RaftKV if needed, and installs a JDK and Maven by apt-get if they are missing. Then it starts coordinators, groups
of key-value servers, and the shell. When the shell ends (by exit, end of input, CTRL+C on an empty line, or SIGTERM),
the script stops all processes that it started.

Lines from a pipe on standard input are run as commands. The exit code is that of the first command that failed.

  --data DIR              keep data and logs in this folder; the next start with the same folder continues the same
                          cluster (default: a temporary folder that is removed at the end)
  --no-shell              print "ready" on standard output and wait for a signal
  --patience SECONDS      stop waiting if the start makes no progress for this time (default 120). A new cluster
                          is then stopped. That of an earlier start stays up, so that it can be repaired
  --help                  this text

Options for a new cluster:

  --coordinators N        number of coordinator nodes: 1, 3 or 5 (default 3)
  --groups N              number of groups of servers; 0 starts only coordinators (default 2)
  --replicas N            servers in each group (default 3)
  --shards N              number of shards of a new cluster (default 16)
  --reads strict|lease    how leaders confirm reads, see docs/operate/operations.md (default strict)
  --coordinator-port P    port of the first coordinator; the others use the following ports (default 50000,
                          without the ports that open connections of other programs hold)
  --server-port P         port of the first server; the others use the following ports (default 7001)
  --secure                use TLS for all connections, and require a password; the files are made in the folder of --data

At a second port, each server is a single Redis with 16 databases for applications without cluster support:

  --plain-port P          this port of the first server; the others use the following ports; 0: none (default 8001)

  --admin-port P          port of the dashboard and the metrics of the first coordinator; 0: none (default 9100)

Messages go to standard error, results of the shell go to standard output.
TEXT
}

say() {
    echo "$*" >&2
}

fail() {
    say "start.sh: $*"
    failed=1
    exit "${code:-1}"
}

wrong() {
    say "start.sh: $*"
    say "Try: FastTest/start.sh --help"
    exit 2
}

coordinators=3
groups=2
replicas=3
shards=16
reads=strict
coordinator_port=50000
skips_ports=1 # unless the user has chosen them
server_port=7001
plain_port=8001
admin_port=9100
data=
shell=1
secure=0
patience=120
for_new=   # the options that count for a new cluster alone

number() { # option, value, least, most
    case $2 in
        '' | *[!0-9]* | ??????*) wrong "$1 needs a number from $3 to $4, not '$2'" ;;
    esac
    if [ "$2" -lt "$3" ] || [ "$2" -gt "$4" ]; then
        wrong "$1 needs a number from $3 to $4, not $2"
    fi
}

while [ $# -gt 0 ]; do
    option=$1
    case $option in
        --*=*)
            value=${option#*=}
            option=${option%%=*}
            shift
            set -- "$option" "$value" "$@"
            ;;
    esac
    case $option in
        --help | -h) usage && exit 0 ;;
        --no-shell) shell=0 && shift && continue ;;
        --secure) secure=1 && for_new="$for_new --secure" && shift && continue ;;
        --coordinators | --groups | --replicas | --shards | --reads | --coordinator-port | --server-port | --plain-port | --admin-port | --data | --patience) ;;
        *) wrong "there is no option $option" ;;
    esac
    [ $# -ge 2 ] || wrong "$option needs a value"
    case $option in --data | --plain-port | --admin-port | --patience) ;; *) for_new="$for_new $option" ;; esac
    case $option in
        --coordinators)
            coordinators=$2
            case $2 in 1 | 3 | 5) ;; *) wrong "--coordinators must be 1, 3 or 5, not '$2'" ;; esac
            ;;
        --groups) number "$1" "$2" 0 99 && groups=$2 ;;
        --replicas) number "$1" "$2" 1 9 && replicas=$2 ;;
        --shards) number "$1" "$2" 1 16384 && shards=$2 ;;
        --reads)
            reads=$2
            case $2 in strict | lease) ;; *) wrong "--reads must be strict or lease, not '$2'" ;; esac
            ;;
        --coordinator-port) number "$1" "$2" 1 65530 && coordinator_port=$2 && skips_ports=0 ;;
        --server-port) number "$1" "$2" 1 65000 && server_port=$2 ;;
        --plain-port) number "$1" "$2" 0 65000 && plain_port=$2 ;;
        --admin-port) number "$1" "$2" 0 65535 && admin_port=$2 ;;
        --patience) number "$1" "$2" 1 86400 && patience=$2 ;;
        --data)
            data=$2
            [ -n "$data" ] || wrong "--data needs a folder"
            ;;
    esac
    shift 2
done
servers=$((groups * replicas)) # of a new cluster

here=$(CDPATH='' cd "$(dirname "$0")/.." && pwd) || exit 1
raftkv=$here/bin/raftkv
pids=      # what was started and is to be ended: pid:name pairs
helper=    # the pid of the helper or of the shell
failed=0
temporary=
terminal_state=

# ----------------------------------------------------------------------------------------------------------- the end

alive() {
    kill -0 "$1" 2>/dev/null
}

# Ends what this script started and nothing else: SIGTERM, and SIGKILL for what is still there after ten seconds.
stop_all() {
    [ -n "$helper" ] && kill "$helper" 2>/dev/null
    # Servers first, so that they can say goodbye to the coordinators.
    for entry in $pids; do
        kill "${entry%%:*}" 2>/dev/null
    done
    tries=0
    for entry in $helper $pids; do
        pid=${entry%%:*}
        while alive "$pid"; do
            if [ "$tries" -ge 100 ]; then
                say "${entry#*:} (pid $pid) does not end; killing it"
                kill -9 "$pid" 2>/dev/null
                break
            fi
            tries=$((tries + 1))
            sleep 0.1
        done
        wait "$pid" 2>/dev/null
    done
}

cleanup() {
    status=$?
    trap '' INT TERM HUP
    trap - EXIT
    [ -n "$terminal_state" ] && stty "$terminal_state" 2>/dev/null
    # shellcheck disable=SC2086 # One word for each process.
    set -- $pids
    [ $# -eq 0 ] || say "stopping $# processes ..."
    stop_all
    if [ -n "$temporary" ]; then
        rm -rf "$temporary/coordinator"-* "$temporary/server"-*
        if [ "$failed" = 1 ]; then
            say "logs are kept in $temporary/logs"
        else
            rm -rf "$temporary"
        fi
    elif [ "$failed" = 1 ] && [ -n "${logs:-}" ]; then
        say "logs are in $logs"
    fi
    exit "$status"
}
trap cleanup EXIT
# A signal is the usual end of what is up, and a failure of what is not yet.
up=0
trap '[ "$up" = 1 ] && exit 0; exit 130' INT
trap '[ "$up" = 1 ] && exit 0; exit 143' TERM
trap '[ "$up" = 1 ] && exit 0; exit 129' HUP

# ----------------------------------------------------------------------------------------------------- JDK and build

# The major version of the JDK in a folder; 0 if it has no compiler.
jdk_version() {
    version=
    if [ -x "$1/bin/javac" ]; then
        version=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$1/release" 2>/dev/null)
    fi
    echo "${version:-0}"
}

# Sets jdk to the folder of a JDK for the build.
find_jdk() {
    in_path=$(command -v javac) && in_path=$(readlink -f "$in_path" 2>/dev/null)
    in_path=${in_path%/bin/javac}
    # macOS and version managers put a stub into PATH.
    [ -f "$in_path/release" ] || in_path=$(javac -J-XshowSettings:properties -version 2>&1 </dev/null | sed -n 's/^ *java\.home = //p')
    for jdk in "${JAVA_HOME:-}" "$in_path" /usr/lib/jvm/*; do
        [ "$(jdk_version "$jdk")" -ge 25 ] && return 0
    done
    return 1
}

install_jdk() {
    command -v apt-get >/dev/null || fail "there is no JDK 25 or newer and no apt-get: install a JDK and start again"
    as_root=
    if [ "$(id -u)" != 0 ]; then
        command -v sudo >/dev/null || fail "there is no JDK 25 or newer; as root: apt-get install openjdk-25-jdk-headless"
        as_root=sudo
    fi
    say "there is no JDK 25 or newer: installing openjdk-25-jdk-headless by ${as_root:+sudo }apt-get"
    if [ -t 0 ]; then
        printf 'install it? [Y/n] ' >&2
        read -r answer || answer=n
        case $answer in '' | [Yy]*) ;; *) fail "nothing was installed" ;; esac
    fi
    $as_root apt-get update -qq </dev/null >&2 || say "apt-get update failed; going on with the lists that are there"
    $as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq openjdk-25-jdk-headless </dev/null >&2 ||
        fail "apt-get could not install openjdk-25-jdk-headless: install another JDK 25, set JAVA_HOME, and start again"
}

# The jar is missing, or names another commit, or a source is newer than it.
stale() {
    jar=
    for candidate in "$here"/cli/target/lib/cli-*.jar; do
        [ -f "$candidate" ] && jar=$candidate
    done
    commit=$here/cli/target/lib/commit
    [ "$(cat "$commit" 2>/dev/null)" = "$(sh "$here/.mvn/commit")" ] || return 0
    [ -z "$jar" ] || [ -n "$(find "$commit" "$here"/pom.xml "$here"/*/pom.xml "$here"/*/src/main \
        "$here"/lib/*/pom.xml "$here"/lib/*/src/main -newer "$jar" -print 2>/dev/null |
        head -n 1)" ]
}

# Prints the progress of Maven, and copies its output to a file.
show_build() { # file
    files=0
    while IFS= read -r output; do
        printf '%s\n' "$output"
        case $output in
            *'Building RaftKV :: '*)
                module=${output#*:: }
                say "  module ${module%% *} ${module##* }"
                ;;
            *'Downloading from '*/rocksdbjni-*.jar) say "  downloading RocksDB, the largest library" ;;
            *'Downloaded from '*)
                files=$((files + 1))
                [ $((files % 100)) -ne 0 ] || say "  $files files downloaded"
                ;;
        esac
    done >"$1"
}

build() {
    log=$here/target/start.log
    mkdir -p "$here/target" || fail "cannot write to $here"
    say "building; the output of Maven is in $log"
    pipe=$here/target/start.pipe
    rm -f "$pipe"
    mkfifo "$pipe" || fail "cannot write to $here/target"
    show_build "$log" <"$pipe" &
    # mvnw asks on a terminal before it installs Maven. Other input is for the shell.
    if [ -t 0 ]; then exec 3<&0; else exec 3</dev/null; fi
    # In the background, because a signal to this script must not wait until the build ends.
    (cd "$here" && JAVA_HOME=$jdk exec ./mvnw -B -Pstart -pl cli -am package) <&3 >"$pipe" &
    helper=$!
    wait "$helper"
    built=$?
    helper=
    wait
    rm -f "$pipe"
    if [ "$built" -ne 0 ]; then
        grep 'ERROR' "$log" | head -n 20 >&2
        fail "the build failed"
    fi
    # Maven leaves the jar as it is if only other modules have changed.
    touch "$here"/cli/target/lib/cli-*.jar
    say "preparing the classes for a quick start"
}

# From an unpacked distribution there is nothing to build.
if [ -d "$here/cli/src" ]; then
    find_jdk || { install_jdk && find_jdk; } || fail "the JDK that was installed is not in /usr/lib/jvm"
    if stale; then build; fi
fi
# Halves the time of every start from now on; nothing depends on it.
"$raftkv" make-archive >/dev/null 2>&1 || say "no class archive could be made; starts take longer"

# The servers share this machine. None of them may take the whole heap that -Xmx allows at its start.
RAFTKV_JAVA_OPTS="-XX:-AlwaysPreTouch ${RAFTKV_JAVA_OPTS:-}" && export RAFTKV_JAVA_OPTS

# ------------------------------------------------------------------------------------------------------ ports, folders

# Whether Linux lists such a socket.
has_socket() { # pattern of the states, pattern of the host, port
    cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -Eq "^ *[0-9]+: $2:$(printf '%04X' "$3") [^ ]+ ($1) "
}

# Whether something listens at a port.
taken() {
    has_socket 0A '[^ ]+' "$1"
}

# Whether an open outgoing connection from 127.0.0.1 has a port. Such a connection may stay for days. A node waits by itself for
# the port of a connection that has ended.
held() {
    has_socket '01|08' '[^ ]*0100007F' "$1" && ! taken "$1"
}

# Prints the ports for the coordinators of a new cluster. A client needs only one coordinator at a default port to find the others.
choose_coordinator_ports() {
    port=$coordinator_port
    left=$coordinators
    while [ "$left" -gt 0 ]; do
        if [ "$skips_ports" = 1 ] && ! taken "$port" && { held "$port" || held $((port + 10000)); }; then
            say "no coordinator gets port $port: an outgoing connection holds that port or $((port + 10000))"
        else
            echo "$port"
            left=$((left - 1))
        fi
        port=$((port + 1))
    done
}

check_ports() { # option that chooses others, ports
    option=$1
    shift
    for port in "$@"; do
        [ "$port" -le 65535 ] || fail "port $port does not exist; choose a lower one with $option"
        if taken "$port"; then
            fail "port $port is used by another process; end that process, or choose other ports with $option"
        fi
    done
}

count() { # first, how many
    i=0
    while [ "$i" -lt "$2" ]; do
        echo $(($1 + i))
        i=$((i + 1))
    done
}

if [ -n "$data" ]; then
    mkdir -p "$data" || fail "cannot make the folder $data; choose another with --data"
    data=$(CDPATH='' cd "$data" && pwd) || exit 1
else
    temporary=$(mktemp -d "${TMPDIR:-/tmp}/raftkv.XXXXXX") || fail "cannot make a temporary folder"
    data=$temporary
fi

# Release 2e5ee30 numbered the folders of the nodes from 0, and needed the ports as options. The nodes convert their own folders. The
# list of coordinators gets its name last, so that the next start completes a renaming that was interrupted.
rename_numbered_folders() {
    list=$data/coordinator-ports.renaming
    if [ ! -s "$list" ]; then
        set -- "$data"/coordinator-[0-4]
        # shellcheck disable=SC2046 # The ports are words.
        check_ports --coordinator-port $(count "$coordinator_port" $#)
        { count "$coordinator_port" $# >"$list.new" && sync && mv "$list.new" "$list" && sync; } || fail "cannot write to $data"
    fi
    say "$data has a cluster of release 2e5ee30, which is converted"
    number=0
    while read -r port; do
        rename "$data/coordinator-$number" "$data/coordinator-$port"
        number=$((number + 1))
    done <"$list"
    for folder in "$data"/server-[0-9] "$data"/server-[0-9][0-9] "$data"/server-[0-9][0-9][0-9]; do
        [ -f "$folder/server-id" ] || continue
        # A server that has joined the cluster has stored its address.
        id=$(head -n 1 "$folder/server-id")
        port=$(sed -n "s/^server .*:\([0-9]*\) $id\$/\1/p" "$folder/cluster" 2>/dev/null)
        rename "$folder" "$data/server-${port:-$((server_port + ${folder##*-}))}"
    done
    { sync && mv "$list" "$data/coordinator-ports"; } || fail "cannot write to $data"
}

rename() { # from, to
    if [ -d "$1" ] && [ "$1" != "$2" ]; then
        { [ ! -e "$2" ] && mv "$1" "$2"; } || fail "cannot rename $1 to $2"
    fi
}

# A new cluster in a folder with other content would look like a loss of all data.
check_empty() {
    for file in "$data"/* "$data"/.[!.]*; do
        case ${file##*/} in
            cluster-name | coordinator-ports.new | logs | certs | password | lost+found) ;;
            *) [ ! -e "$file" ] || fail "$data holds ${file##*/} and no cluster of this script; choose an empty folder with --data" ;;
        esac
    done
}

if [ ! -s "$data/coordinator-ports" ]; then
    if [ -s "$data/coordinator-ports.renaming" ] || [ -f "$data/coordinator-0/node" ]; then
        rename_numbered_folders
    else
        check_empty
    fi
fi

# A node is where its folder says: coordinator-PORT, server-PORT. The list of coordinators is written before they start, so
# that a start that was interrupted is completed by the next one.
existing=0
server_ports= # of all servers
to_start=     # of those that this script has to start
if [ -s "$data/coordinator-ports" ]; then
    existing=1
    coordinator_ports=$(cat "$data/coordinator-ports")
    for folder in "$data"/server-*; do
        case ${folder##*/server-} in
            '' | *[!0-9]*) ;;
            *)
                port=${folder##*/server-}
                server_ports="$server_ports $port"
                # Servers that somebody added by hand do not end with this script.
                if taken "$port"; then say "server 127.0.0.1:$port runs already"; else to_start="$to_start $port"; fi
                ;;
        esac
    done
    [ -z "$for_new" ] || say "$data has a cluster, which is started as it was;$for_new: for a new one only"
    first_server=${server_ports# }
    first_server=${first_server%% *}
    first_server=${first_server:-$server_port}
else
    [ $((server_port + servers)) -le "$coordinator_port" ] || [ $((coordinator_port + coordinators)) -le "$server_port" ] ||
        wrong "--server-port $server_port and --coordinator-port $coordinator_port: the ports overlap"
    coordinator_ports=$(choose_coordinator_ports)
    first_server=$server_port
    # shellcheck disable=SC2046 # The ports are words.
    check_ports --server-port $(count "$server_port" "$servers")
fi
# shellcheck disable=SC2086 # The ports are words.
{
    check_ports --coordinator-port $coordinator_ports
    for port in $coordinator_ports; do
        # Where the coordinators hear each other.
        [ $((port + 10000)) -gt 65535 ] || check_ports --coordinator-port $((port + 10000))
    done
}
logs=$data/logs
mkdir -p "$logs" || fail "cannot make the folder $logs"

# Two clusters on one machine must never mix: each has a name of its own, and keeps it with its data.
if [ ! -s "$data/cluster-name" ]; then
    echo "fasttest-$(od -An -N8 -tx1 /dev/urandom | tr -d ' \n')" >"$data/cluster-name" || fail "cannot write to $data"
fi
cluster_name=$(cat "$data/cluster-name")
if [ "$existing" = 0 ]; then
    { echo "$coordinator_ports" >"$data/coordinator-ports.new" && mv "$data/coordinator-ports.new" "$data/coordinator-ports"; } ||
        fail "cannot write to $data"
fi

# ------------------------------------------------------------------------------------------------ keys and a password

# A cluster keeps its way to connect with its data.
if [ "$existing" = 1 ]; then
    secure=0
    [ ! -d "$data/certs" ] || secure=1
fi
client=$data/client.yaml # how ctl and the shell connect to a secure cluster
redis_cli=redis-cli
if [ "$secure" = 1 ]; then
    if [ ! -d "$data/certs" ]; then
        "$raftkv" certs "$data/certs" --host localhost,127.0.0.1 </dev/null >&2 || fail "cannot make the certificates"
    fi
    # Only the owner can read the password.
    [ -s "$data/password" ] || (umask 077 && od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >"$data/password") ||
        fail "cannot write to $data"
    {
        echo "ip:"
        for port in $coordinator_ports; do echo "  - 127.0.0.1:$port"; done
        echo "password-file: \"$data/password\""
        echo "tls-ca: \"$data/certs/ca.pem\""
    } >"$client" || fail "cannot write to $data"
    redis_cli="REDISCLI_AUTH=\$(cat $data/password) redis-cli --tls --cacert $data/certs/ca.pem"
fi

# ---------------------------------------------------------------------------------------------------------- the start

# A background process ignores CTRL+C, so that it is this script that ends it, and in order.
start() { # name, raftkv's arguments
    name=$1
    shift
    options=$RAFTKV_JAVA_OPTS
    # These coordinators have little to do. Their optimizing compilers would only delay the start.
    [ "$1" != coordinator ] || options="-XX:TieredStopAtLevel=1 $options"
    RAFTKV_JAVA_OPTS=$options "$raftkv" "$@" </dev/null >"$logs/$name.log" 2>&1 &
    pids="$!:$name $pids"
}

# Starts a coordinator or a server.
start_node() { # name, raftkv's arguments
    [ "$secure" = 0 ] || set -- "$@" --peer-key "$data/certs/peers.pem" --tls-cert-file "$data/certs/server.pem" --tls-only \
        --requirepass-file "$data/password"
    start "$@"
}

# Runs ctl.
ctl() {
    [ "$secure" = 0 ] || set -- --config "$client" "$@"
    exec "$raftkv" ctl "$@"
}

# Forgets the processes that ended, and shows why they did.
check_all() {
    remaining=
    for entry in $pids; do
        if alive "${entry%%:*}"; then
            remaining="$remaining $entry"
        else
            say "${entry#*:} (pid ${entry%%:*}) ended; the end of $logs/${entry#*:}.log:"
            tail -n 5 "$logs/${entry#*:}.log" | sed 's/^/    /' >&2
            ended=1
        fi
    done
    pids=$remaining
}

ended=0
port_wait='an outgoing connection holds port' # what a node logs while it waits
waiting=                                      # the nodes whose wait was shown

# Shows once for each node that it waits for a port.
show_port_waits() {
    for entry in $pids; do
        case "$waiting " in *" $entry "*) continue ;; esac
        if message=$(grep "$port_wait" "$logs/${entry#*:}.log" 2>/dev/null); then
            say "  ${entry#*:}: $message"
            waiting="$waiting $entry"
        fi
    done
}

# The CPU time of a process, in whole seconds or as ps prints it.
cpu_time() {
    awk '{ sub(/.*\) /, ""); print int(($12 + $13) / 100) }' "/proc/$1/stat" 2>/dev/null || ps -o time= -p "$1"
}

# Prints a text that changes while the start makes progress. That is the case if the helper reports a state for the first time, or if
# a process that does not listen yet uses the CPU.
progress() {
    sort -u "$logs/setup.out" "$logs/setup.err" | wc -l
    [ -s "$logs/setup.out" ] || [ -s "$logs/setup.err" ] || cpu_time "$helper"
    for entry in $pids; do
        taken "${entry##*-}" || grep -q -e ' listen' -e "$port_wait" "$logs/${entry#*:}.log" || cpu_time "${entry%%:*}"
    done
}

# What the helper has reported last.
report() {
    tail -n 1 "$logs/setup.err" | sed 's/^(error) //; s/^invalid command: //' | grep . || echo "no process replies yet"
}

# Waits until the helper has said so, and shows the progress. Returns 1 if there was none for the time of --patience, or if
# all servers have ended. The helper, or a process that ends, may fail before that.
await() { # the word that begins the line
    reached=
    shown=
    checked=$(date +%s)
    advanced=$checked
    while ! line=$(grep "^$1" "$logs/setup.out"); do
        check_all
        # What a cluster lost before its last end does not keep the rest of it from starting.
        if [ "$ended" = 1 ] && { [ "$existing" = 0 ] || [ -z "$pids" ]; }; then
            fail "the cluster cannot start"
        fi
        if ! alive "$helper"; then
            line=$(grep "^$1" "$logs/setup.out") && return
            helper=
            fail "$(report)"
        fi
        [ "$1" != ready ] || [ -z "$to_start" ] || case $pids in *:server-*) ;; *) return 1 ;; esac
        now=$(date +%s)
        if [ $((now - checked)) -ge 3 ]; then
            checked=$now
            show_port_waits
            state=$(progress)
            [ "$state" = "$reached" ] || advanced=$now
            reached=$state
            [ $((now - advanced)) -lt "$patience" ] || return 1
            state=$(report | cut -d ';' -f 1)
            [ "$state" = "$shown" ] || say "  $state"
            shown=$state
        fi
        sleep 0.1
    done
}

give_up() {
    fail "the start has made no progress for $patience s: $(report)"
}

addresses=
number=0
for port in $coordinator_ports; do
    addresses=$addresses${addresses:+,}127.0.0.1:$port
    number=$((number + 1))
done
RAFTKV_COORDINATORS=$addresses && export RAFTKV_COORDINATORS
unset RAFTKV_CONFIG # It belongs to another cluster.
say "starting $number coordinator(s): $addresses"
if [ "$admin_port" -gt 0 ] && taken "$admin_port"; then
    say "there is no dashboard: port $admin_port is used; choose another with --admin-port"
    admin_port=0
fi
admin=off
[ "$admin_port" = 0 ] || admin=127.0.0.1:$admin_port
for port in $coordinator_ports; do
    start_node "coordinator-$port" coordinator --listen "127.0.0.1:$port" --cluster-size "$number" --admin "$admin" \
        --data "$data/coordinator-$port" --cluster-name "$cluster_name" --shards "$shards" --reads "$reads"
    admin=off # One dashboard is enough.
done

# The words "gid address,address,..." of all groups.
wanted=
gid=1
while [ "$gid" -le "$groups" ]; do
    list=
    for port in $(count $((server_port + (gid - 1) * replicas)) "$replicas"); do
        list=$list${list:+,}127.0.0.1:$port
    done
    wanted="$wanted $gid $list"
    gid=$((gid + 1))
done
have=
for port in $server_ports; do
    have=$have${have:+,}127.0.0.1:$port
done

: >"$logs/setup.out"
: >"$logs/setup.err"
# shellcheck disable=SC2086 # The groups are words.
ctl setup --for 1440m --progress --have "$have" $wanted </dev/null >"$logs/setup.out" 2>"$logs/setup.err" &
helper=$!
await start || give_up
for address in ${line#start}; do
    to_start="$to_start ${address##*:}"
done
number=0
for port in $to_start; do
    plain=0
    if [ "$plain_port" -gt 0 ]; then
        plain=$((plain_port + port - first_server))
        if [ "$plain" -le 0 ] || [ "$plain" -gt 65535 ] || taken "$plain"; then
            say "server 127.0.0.1:$port has no port for applications without cluster support: port $plain is used"
            plain=0
        fi
    fi
    start_node "server-$port" server --listen "127.0.0.1:$port" --plain "$plain" --data "$data/server-$port"
    number=$((number + 1))
done
[ "$number" -eq 0 ] || say "starting $number servers:$to_start"
for address in $(sed -n 's/^missing //p' "$logs/setup.out"); do
    say "server $address is not started: there is no $data/server-${address##*:}. Start it with the folder that it had:"
    say "    bin/raftkv server --listen $address --data FOLDER"
done
if await ready; then
    say "ready: ${line#ready }"
    [ -z "$server_ports$to_start" ] || say "try: $redis_cli -c -p $first_server set hello world"
    [ -z "$server_ports$to_start" ] || [ "$plain_port" = 0 ] ||
        say "try: $redis_cli -p $plain_port set hello world, as an application without cluster support"
else
    [ "$existing" = 1 ] || give_up
    say "the cluster is incomplete, and stays up so that it can be repaired: $(report | sed 's/^[^;]*; //')"
    kill "$helper"
fi
wait "$helper" 2>/dev/null
helper=
show_port_waits
if [ "$secure" = 1 ]; then
    say "try: bin/raftkv ctl --config $client status"
else
    say "try: bin/raftkv ctl --coordinators $addresses status"
fi
[ "$admin_port" = 0 ] || say "try: http://127.0.0.1:$admin_port/ in a browser"
up=1

# --------------------------------------------------------------------------------------------------------- the shell

if [ "$shell" = 1 ] && [ -n "$server_ports$to_start" ]; then
    set -- "$raftkv" shell
    [ "$secure" = 0 ] || set -- "$@" --config "$client"
    if [ -t 0 ]; then
        terminal_state=$(stty -g 2>/dev/null)
        # At a prompt, CTRL+C is for the shell: it clears a line, or ends what a line waits for. A background process ignores it
        # unless env says otherwise; an env that cannot do so leaves CTRL+C to this script, which ends the cluster.
        if env --default-signal=INT true 2>/dev/null; then
            trap : INT
            set -- env --default-signal=INT "$@"
        fi
    fi
    # In the background, because a signal to this script must not wait until the shell ends.
    exec 3<&0
    "$@" <&3 &
    helper=$!
    while :; do
        wait "$helper"
        status=$?
        # CTRL+C ends the waiting, not the shell.
        alive "$helper" || break
    done
    helper=
    exit "$status"
fi
echo ready
# Until a signal comes. A process that ends, by kill -9 for instance, does not end the others: that is what the replicas
# are for.
while :; do
    check_all
    sleep 1 &
    wait $!
done
