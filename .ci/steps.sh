# shellcheck shell=bash
# What .ci/run and .ci/soak share. Both continue in the top folder, and print their times at the end, also after a failure.

cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
export CI=true
mkdir -p target
: > target/steps.txt
: > target/times.txt

# Runs a command, and notes its wall time and CPU time. The subshell keeps the CPU time of other lanes out.
step() ( # name, command ...
    echo "== $1"
    TIMEFORMAT="%R %U %S $1"
    { time "${@:2}" 2>&3 3>&-; } 3>&2 2>> target/steps.txt
)

# A lane runs in the background, in a process group of its own. Its output waits in a file.
declare -A lanes=()
begin_lane() { # name, command ...
    set -m
    "${@:2}" < /dev/null > "target/$1.log" 2>&1 &
    set +m
    lanes[$1]=$!
}
await_lane() { # name
    local status=0
    wait "${lanes[$1]}" || status=$?
    unset "lanes[$1]"
    cat "target/$1.log"
    return "$status"
}

end() {
    local status=$?
    for lane in "${lanes[@]}"; do kill -- "-$lane" 2> /dev/null || true; done
    wait
    for name in "${!lanes[@]}"; do echo "== the end of target/$name.log" && tail -n 10 "target/$name.log"; done
    # A build server shows only the end of the output. The table of the classes would push a failure out of it.
    if [ "$status" = 0 ]; then .ci/times; else .ci/times | sed -n '/  step$/,$p'; fi
    echo "$0 took $SECONDS s"
}
trap end EXIT

# These run tests on the classes and jars of the last build. Their arguments go to Maven.
unit_tests() { ./mvnw -B -Pbuilt "-DtempDir=surefire-$BASHPID" "$@" test; }
process_tests() {
    rm -f system-tests/target/failsafe-reports/failsafe-summary.xml # Failsafe would add the failures of an earlier run.
    ./mvnw -B -Pbuilt,full -pl system-tests -am "$@" test-compile failsafe:integration-test failsafe:verify
}

# Packs the jars of the last build. The optimizing compiler would not pay in so short a run.
build_image() { MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" ./mvnw -B -q -Pbuilt,packages -pl packages -am compile; }
