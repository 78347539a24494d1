#!/bin/sh
# Runs the Maven version that RaftKV is built with (.mvn/wrapper/maven-wrapper.properties).
#
# It is kept in ~/.m2/wrapper. When it is not there it is fetched by its coordinates from the repository that the
# installed Maven is set up to use, so that mirrors and proxies of ~/.m2/settings.xml hold here as well. Where no Maven
# is installed, and apt-get is at hand, the distribution's own is installed first; so is a JDK. The script names the packages
# before it installs them, and asks on a terminal.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
properties="$here/.mvn/wrapper/maven-wrapper.properties"
version=$(sed -n 's/^version=//p' "$properties")
sha512=$(sed -n 's/^sha512=//p' "$properties")
home="${MAVEN_USER_HOME:-$HOME/.m2}/wrapper/apache-maven-$version"

fail() {
    echo "mvnw: $*" >&2
    exit 1
}

install() { # packages
    command -v apt-get > /dev/null || fail "missing: $*. Install a JDK 25 or newer and Maven 3.6.3 or newer, and run this again"
    sudo=
    if [ "$(id -u)" -ne 0 ]; then
        command -v sudo > /dev/null || fail "missing: $*. As root, run: apt-get install $*"
        sudo=sudo
    fi
    echo "mvnw: the build needs packages that are missing, and will run: ${sudo:+sudo }apt-get install $*" >&2
    if [ -t 0 ]; then
        printf 'mvnw: install them? [Y/n] ' >&2
        read -r answer || answer=n
        case $answer in '' | [Yy]*) ;; *) fail "nothing was installed" ;; esac
    fi
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get update -qq >&2 || fail "apt-get update has failed"
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >&2 ||
        fail "apt-get could not install $*. Install a JDK 25 or newer and Maven 3.6.3 or newer in another way, and run this again"
}

missing=
[ -n "${JAVA_HOME:-}" ] || command -v javac > /dev/null || missing=openjdk-25-jdk-headless
[ -x "$home/bin/mvn" ] || command -v mvn > /dev/null || missing="$missing maven"
# shellcheck disable=SC2086 # One word for each package.
[ -z "$missing" ] || install $missing

if [ ! -x "$home/bin/mvn" ]; then
    mkdir -p "${home%/*}"
    work=$(mktemp -d "${home%/*}/fetch.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    echo "mvnw: fetching Maven $version into $home" >&2
    (cd "$work" && mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
        "-Dartifact=org.apache.maven:apache-maven:$version:zip:bin" "-DoutputDirectory=$work" > "$work/log" 2>&1) \
        || { cat "$work/log" >&2; fail "cannot fetch Maven $version; is the repository of your Maven settings reachable?"; }
    archive="$work/apache-maven-$version-bin.zip"
    found=$(sha512sum "$archive" 2> /dev/null || shasum -a 512 "$archive")
    [ "${found%% *}" = "$sha512" ] || fail "the checksum of Maven $version is wrong; nothing was installed"
    if command -v unzip > /dev/null; then
        unzip -q "$archive" -d "$work"
    else
        (cd "$work" && "${JAVA_HOME:+$JAVA_HOME/bin/}jar" xf "$archive")
    fi
    chmod +x "$work/apache-maven-$version/bin/mvn"
    # Two builds may fetch at once; the one that comes second finds the folder and uses it.
    mv "$work/apache-maven-$version" "$home" 2> /dev/null || [ -x "$home/bin/mvn" ] || fail "cannot write $home"
    rm -rf "$work"
    trap - EXIT
fi

exec "$home/bin/mvn" "$@"
