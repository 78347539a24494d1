#!/bin/sh
# The entry point of the tag for Redis. Options or a file alone start a node. Any other command runs as it is.
# A node that is started as root gives /data to user 999, and becomes that user.
set -u

case ${1:--} in -* | *.conf) set -- redis-server "$@" ;; esac

# Valkey's image adds these options, which may have the password.
case ${1##*/} in redis-server | valkey-server)
    set -f
    # shellcheck disable=SC2086 # A list.
    set -- "$@" ${VALKEY_EXTRA_FLAGS:-}
    ;;
esac

# As in Redis's image, other users of the host cannot read the RDB file.
[ "$(umask)" != 0022 ] || umask 077

as_redis='/usr/bin/setpriv --reuid 999 --regid 999 --clear-groups'
case "${1##*/} ${2:-} ${3:-}" in
    'raftkv node check') ;; # It changes nothing, and so no owner.
    raftkv\ node\ * | redis-server\ * | valkey-server\ *)
        # Without its capabilities, root cannot change the user, and so must keep its files.
        if [ "$(id -u)" = 0 ] && $as_redis /bin/sh -c : 2>/dev/null; then
            # A read-only file in /data, such as the configuration, does no harm. The node reports each file that it cannot use.
            find /data ! -user 999 -exec chown -h 999 {} + || echo "raftkv: some files in /data keep their owner" >&2
            # shellcheck disable=SC2086 # A list.
            set -- $as_redis "$@"
        fi
        ;;
esac
exec "$@"
