# shellcheck shell=sh
# The part of bin/raftkv that finds the options that Java will get from variables and files.

# Prints each word of the input in a line, as Java splits it. Quotes keep spaces within a word. Files of @ and -XX:Flags have comments, and their
# quotes end with the line. Only those of @ have escapes, and comments that begin within a word.
split_options() { # the start of the option that names the file, if any
    awk -v kind="${1:-}" '{
        sub(/\r$/, "")
        line = $0 " "
        by_lines = kind == "@" || kind == "-XX:Flags="
        for (i = 1; i <= length(line); i++) {
            c = substr(line, i, 1)
            if (by_lines && i == length(line)) quote = ""
            if (c == quote) quote = ""
            else if (quote != "") word = word (c == "\\" && kind == "@" ? substr(line, ++i, 1) : c)
            else if (c == "\"" || c == "\047") quote = c
            else if (c == "#" && by_lines && (kind == "@" || word == "")) { word = ""; break }
            else if (c !~ /[ \t\r]/) word = word c
            else if (word != "") { print word; word = "" }
        }
    }'
}

# Replaces each option that names a file with the options in it. A pipe is left to Java, because it can be read only once.
include_files() { # the start of such an option
    while IFS= read -r option; do
        file=${option#"$1"}
        if [ "$file" != "$option" ] && [ -f "$file" ] && [ -r "$file" ]; then split_options "$1" <"$file"; else printf '%s\n' "$option"; fi
    done
}

# Prints the options that have no spaces, in the order in which Java applies them: the last one counts.
java_options() ( # the flags of the launcher
    [ -n "${JAVA_TOOL_OPTIONS:-}${JDK_JAVA_OPTIONS:-}$1${RAFTKV_JAVA_OPTS:-}${_JAVA_OPTIONS:-}" ] || return 0
    options=$(
        {
            printf '%s\n' "${JAVA_TOOL_OPTIONS:-}" "${JDK_JAVA_OPTIONS:-}" | split_options
            # shellcheck disable=SC2086 # The shell splits these for the command line.
            printf '%s\n' $1 ${RAFTKV_JAVA_OPTS:-}
            printf '%s\n' "${_JAVA_OPTIONS:-}" | split_options
        } | include_files @ | include_files -XX:VMOptionsFile=
    )
    {
        printf '%s\n' "$options" | grep '^-XX:Flags=' | tail -n 1 | include_files -XX:Flags= | sed 's/^/-XX:/'
        printf '%s\n' "$options"
    } | sed '/[[:space:]]/d'
)
