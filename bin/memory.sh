# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154 # This file and bin/raftkv share their variables.
# The part of bin/raftkv that chooses the collector and the heap, as far as the user has not.

# Runs a short JVM before the real one. The agents, ports and logs in the variables of Java are not meant for it.
short_java() (
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
    exec "$java/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Xshare:auto -XX:InitialRAMPercentage=0 "$@"
)

# Short-lived commands and coordinators have small heaps: they use Serial GC. Short-lived ones have no optimizing compiler.
# A server has all its data in memory. A full collection would stop it for seconds, and it would lose its leaderships. So
# servers use G1. New keys and entries survive a collection, so the pause grows with the young generation. By default that is
# at least a twentieth of the heap, which is too much for a large heap.
serial=-XX:+UseSerialGC
g1="-XX:+UseG1GC -XX:+UnlockExperimentalVMOptions -XX:G1NewSizePercent=1"

# The class HeapSteering sizes the heap by the ledger (docs/adr/0051). G1 itself grows it only as far as it must, marks only when garbage has taken
# the free room, and leaves little garbage behind. The two ratios hold until the server has opened its shards.
elastic="-Draftkv.heap.elastic=true -XX:MaxNewSize=200m -XX:MinHeapFreeRatio=30 -XX:MaxHeapFreeRatio=40
    -XX:GCTimeRatio=3 -XX:G1ExpandByPercentOfAvailable=0 -XX:-G1UseAdaptiveIHOP -XX:InitiatingHeapOccupancyPercent=88
    -XX:G1MixedGCLiveThresholdPercent=95 -XX:G1HeapWastePercent=1 -XX:G1MixedGCCountTarget=4"

# For a node in a small container. The optimizing compiler alone can take 60 MiB, and code that runs only during the start 5 MiB. At their own
# address, archived classes stay pages of a file, which the system can drop.
frugal="-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=10 -XX:ParallelGCThreads=2 -XX:ArchiveRelocationMode=0"

# A thread of the optimizing compiler can take 42 MiB, and a large host has 12 of them. A node without room for all gets one.
few_compilers=-XX:CICompilerCount=2 all_compilers_mib=512

# For a node without room for its unread replies a second time. Netty would keep free buffers for each size, event loop and core. Its pool of
# large ones alone can take half as much again as the replies. With these, the loops share one pool for each size, and large buffers have none.
tight="-Dio.netty.allocator.lowMemory=true -Dio.netty.allocator.chunkReuseQueueCapacity=4"

# A node needs this much for classes, code and threads. Its heap may take 11 of 13 parts of the rest: unread replies take an eighth of the heap's
# size, and the collector and the kernel need tables for it.
outside_mib=176 heap_parts=11 all_parts=13

# The indexes and write buffers of RocksDB. They lower only the heap that maxmemory asks for, because a small heap leaves them room.
rocksdb_mib=100

has_initial=false has_tuning=false size_flags='' largest_flags='' direct_flag='' netty_direct=''
note_options() { # the flags of the launcher
    for option in $(java_options "$1"); do
        case $option in
            -XX:+UseSerialGC | -XX:+UseParallelGC | -XX:+UseG1GC | -XX:+UseZGC | -XX:+UseShenandoahGC | -XX:+UseEpsilonGC)
                serial='' g1='' has_tuning=true ;;
            -Xmx* | -XX:MaxHeapSize=* | -XX:M??RAMPercentage=* | -XX:M??RAMFraction=*) largest_flags="$largest_flags $option" ;;
            -XX:MaxDirectMemorySize=*) direct_flag=$option ;;
            -Xms* | -XX:InitialHeapSize=* | -XX:MinHeapSize=*) has_initial=true size_flags="$size_flags $option" ;;
            -XX:*CICompilerCount*) few_compilers='' ;;
            -Dio.netty.maxDirectMemory=*) netty_direct=${option#*=} ;;
            -Dio.netty.allocator.*) tight="$tight $option" ;; # The last one counts.
            -XX:InitialRAM*) has_initial=true ;;
            -XX:MaxRAM=* | -XX:?UseContainerSupport) size_flags="$size_flags $option" ;;
            -Xmn* | -XX:*New[SR]* | -XX:M??HeapFreeRatio=* | -Xm??f* | -XX:*G1* | -XX:Initiating*) has_tuning=true ;;
        esac
    done
}
note_options ''

# The ledger leaves a tenth of the heap to the collector. G1 would keep all of that in reserve, so a full server would have hardly any young
# generation, and would collect all the time. With less than 5 %, evacuations fail.
$has_tuning || g1="$g1 -XX:G1ReservePercent=5"

# Prints two sizes in MiB: the memory of the container or else the machine, and the heap with which the user wants to start.
memory_sizes() {
    # shellcheck disable=SC2086 # A list.
    short_java -XX:MaxRAMPercentage=100 -XX:MinRAMPercentage=100 $size_flags -XX:+PrintFlagsFinal -version 2>/dev/null </dev/null |
        awk '{ mib[$2] = int($4 / 1048576) } END { print mib["MaxHeapSize"] + 0, mib["InitialHeapSize"] + 0 }'
}

# If the user has set the size of the heap, a server gets all of it at the start. Otherwise the heap grows up to a quarter of the
# memory, so that several servers can be tried on one machine. That of a node grows up to half of it, or as far as its maxmemory
# needs and the memory allows.
heap_flags() { # command, MiB of heap that maxmemory needs
    case " ${RAFTKV_JAVA_OPTS:-}" in
        *" -Xmx"*) echo "-XX:InitialRAMPercentage=100 -XX:+AlwaysPreTouch" && return ;; # The JVM lowers 100 % to -Xmx.
    esac
    sizes='0 0'
    [ -n "$largest_flags" ] || sizes=$(memory_sizes)
    memory=${sizes% *} initial=${sizes#* }
    heap=$((memory / 4)) least=256
    if [ "$1" = node ] && [ "$memory" -gt 0 ]; then
        outside=$outside_mib
        if [ "$memory" -lt 448 ]; then
            outside=85
            echo "$frugal"
        fi
        room=$(((memory - outside) * heap_parts / all_parts))
        most=$room
        [ "${raftkv_has_rocksdb:-}" != true ] || most=$((room - rocksdb_mib * heap_parts / all_parts))
        heap=$(($2 < most ? $2 : most))
        heap=$((heap > 144 ? heap : 144))
        heap=$((heap < room ? heap : room))
        heap=$((heap > memory / 2 ? heap : memory / 2))
        heap=$((heap > initial ? heap : initial))
        missing=$(($2 > heap ? $2 - most : heap - room))
        [ $missing -le 0 ] || echo "-Draftkv.missing.mib=$((missing * all_parts / heap_parts + 1))"
        spare=$(((most - heap) * all_parts / heap_parts))
        [ $spare -ge $all_compilers_mib ] || echo "$few_compilers"
        [ $spare -ge $((all_compilers_mib + heap / 8)) ] || echo "$tight"
        echo "-Xmx${heap}m"
        least=48 # An idle process touches all of its young generation in time.
    fi
    if $has_initial; then
        return
    elif $has_tuning || [ $heap -lt 512 ]; then
        echo "-Xms$((least < 64 ? least : 64))m"
    else
        echo "-Xms${least}m $elastic"
        [ $heap -le 4096 ] || [ $heap -gt 32768 ] || echo -XX:G1HeapRegionSize=2m # In place of up to 16 MiB.
    fi
}

# A server limits its buffers outside the heap by the heap's size, as Java and Netty do by default. A lower limit saves no memory: it only ends the
# process when slow clients reach it. Prints the flags that raise such limits. The class DirectLimit checks the result, and logs it.
raised_direct_limits() ( # the flags of the launcher
    [ -n "$direct_flag$netty_direct" ] || return 0
    size_flags='' largest_flags=''
    note_options "$1"
    # shellcheck disable=SC2086 # Lists.
    short_java -XX:+IgnoreUnrecognizedVMOptions $size_flags $largest_flags $direct_flag -XX:+PrintFlagsFinal -version 2>/dev/null </dev/null |
        awk -v has_flag="$direct_flag" -v netty="$netty_direct" '
            function raise(flag) { printf "%s=%.0f -Draftkv.direct.raised=true ", flag, bytes["MaxHeapSize"] }
            { bytes[$2] = $4 + 0 }
            END {
                if (has_flag && bytes["MaxDirectMemorySize"] < bytes["MaxHeapSize"]) raise("-XX:MaxDirectMemorySize")
                if (netty + 0 > 0 && netty + 0 < bytes["MaxHeapSize"]) raise("-Dio.netty.maxDirectMemory")
            }'
)
