# shellcheck shell=bash
# Measures, and formats the results. A result has a key, and the figures of load.c: rate, p50, p99, p99.9, CPU, errors, longest, seconds.
: "${work:?}" "${seconds:?}" "${value_size:?}"
declare -A servers

load() { # options and targets of load.c
    "$work/load" size="$value_size" seconds="$seconds" "$@" || fail "the load has failed: $*"
}
unmeasured() { load "$@" > /dev/null; }
warm_up() { unmeasured seconds="$1" "${@:2}"; } # seconds, options and targets of load.c
measure() { # key, system whose CPU time counts, options and targets of load.c
    local line
    line=$(load pids="${servers[$2]}" "${@:3}")
    note "$1" "$line"
}
note() { # key, figures
    echo "$1 $2" | tee -a "$work/results" >&2
}

# Prints a figure of the round with the median rate.
figure() { # key, number of the figure from 1
    awk -v key="$1" '$1 == key' "$work/results" | sort -k2,2n | awk -v field=$(($2 + 1)) '{ all[NR] = $field } END { print all[int((NR + 1) / 2)] }'
}
grouped() { sed -E ':more; s/([0-9])([0-9]{3})($|,)/\1,\2\3/; t more' <<< "$1"; }
rate() { grouped "$(figure "$1" 1)"; }
short() { awk -v number="$1" -v unit="${2:-1}" 'BEGIN { printf(number / unit < 9.95 ? "%.1f" : "%.0f", number / unit) }'; }
latency() { echo "$(short "$(figure "$1" 2)" 1000) / $(short "$(figure "$1" 3)" 1000) / $(short "$(figure "$1" 4)" 1000)"; }
cpu() { short "$(figure "$1" 5)"; }
longest() { short "$(figure "$1" 7)" 1000; }
length() { short "$(figure "$1" 8)"; }
cells() { echo "$(rate "$1") | $(latency "$1") | $(cpu "$1")"; }
quotient() { awk -v a="$1" -v b="$2" 'BEGIN { printf("%.2f", a / b) }'; }
ratio() { quotient "$(figure "$1" 1)" "$(figure "$2" 1)"; }
beside() { echo "$(rate "$2") | $(ratio "$1" "$2")"; } # key of RaftKV, key of the other system

row() { # cells
    printf '| %s ' "$@"
    echo '|'
}
header() { # cells
    row "$@"
    printf '|---'
    printf '|--:%.0s' "${@:2}"
    echo '|'
}

# Replaces the text between the two marks of a part by the file `table`.
write_table() { # script, part, page
    awk -v script="$1" -v part="$2" -v table="$work/table" '
        $0 == "<!-- end of " part " -->" { skip = 0 }
        !skip { print }
        $0 == "<!-- written by " script " " part " -->" {
            skip = 1; print ""; while ((getline line < table) > 0) print line; print ""
        }' "$3" > "$work/page"
    cat "$work/page" > "$3"
}
