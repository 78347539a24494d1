package io.raftkv.cli.combined;

import java.util.Locale;

/** The settings that a node has beside those of its KV server. */
enum NodeOption {
    PORT("N", "The port for Redis clients. 0: only tls-port or unixsocket. Default: 6379."),
    BIND(
            "ADDRESS...",
            "Where port and tls-port listen; * is each address, and a - before one makes it optional. Default: $RAFTKV_BIND, else loopback and the host of address."),
    TLS_PORT("N", "A port for Redis clients that accepts only TLS. Default: none."),
    UNIXSOCKET("PATH", "A Unix socket for Redis clients. Default: none."),
    UNIXSOCKETPERM("OCTAL", "Its permissions, such as 770. Default: by the umask."),
    UNIXSOCKETGROUP("NAME", "Its group. Default: that of a new file."),
    PROTECTED_MODE(
            "yes|no",
            "Whether clients on other hosts are refused while the default user has no password. Default: $RAFTKV_PROTECTED_MODE, else yes."),
    REQUIREPASS(
            "PASSWORD",
            "The password of the default user. Other users of this machine can see options: prefer the file, or requirepass-file."),
    USER("NAME RULE...", "A user, with the rules of ACL SETUSER. All nodes get it."),
    ACLFILE("FILE", "A file with lines of users. ACL LOAD reads it again."),
    RENAME_COMMAND("COMMAND \"\"", "Disables a command for the clients of all nodes, also in scripts."),
    ACL_PUBSUB_DEFAULT(
            "allchannels|resetchannels", "The channels of these users before their rules. Default: resetchannels."),
    DIR("DIR", "Where relative paths start, and where Redis has left its data. Default: the working directory."),
    DATA("DIR", "The data folder. Default: raftkv-data in dir."),
    IMPORT("yes|no", "Whether the first start imports the data of Redis in dir. Default: yes."),
    DBFILENAME("NAME", "The RDB file in dir, which the first start imports and SAVE writes. Default: dump.rdb."),
    SAVE(
            "SECONDS CHANGES...",
            "When the node writes that file by itself; empty: never. Default: as Redis, once the node has imported or written the file."),
    APPENDONLY("yes|no", "Whether to import the append-only file in its place. Default: the newer of both."),
    APPENDDIRNAME("NAME", "The folder of that file. Default: appendonlydir."),
    APPENDFILENAME("NAME", "Its name. Default: appendonly.aof."),
    ADDRESS(
            "HOST[:PORT]",
            "Where other nodes and cluster clients reach this node. Default: from peers or join, else 127.0.0.1; the port is 1000 above port, or 7379 if port exceeds 20000."),
    PEERS(
            "HOST[:PORT],...",
            "The nodes of a new cluster, at least three. The first three found it; each other node joins."),
    JOIN("HOST[:PORT],...", "Nodes of the cluster to join."),
    KEY_FILE("FILE", "The file from: raftkv node key. A node needs it to join."),
    SHARDS("N", "The number of shards of a new cluster. Default: 16."),
    READS("strict|lease", "How a new cluster confirms reads. Default: strict."),
    DATABASES(
            "N|together|spread",
            "Where the 16 databases of a new cluster lie. A number up to 16 has no effect. Default: together."),
    DASHBOARD_KEYS("yes|no", "Whether the dashboard can read and change keys. Default: no."),
    SUPERVISED("systemd|auto|no", "Whether to notify systemd when the ports are open. Default: no."),
    DAEMONIZE("yes|no", "Under the name redis-server: whether to run in the background. Default: no."),
    PIDFILE("FILE", "Under the name redis-server: a file for the id of the process. Default: none."),
    LOGFILE("FILE", "Under the name redis-server: a file for the log. Default: standard error."),
    LOGLEVEL(
            "LEVEL",
            "warning or notice: what needs attention; verbose: also elections and moves; debug. Default: $RAFTKV_LOG_LEVEL, else notice.");

    final String label;
    final String text;

    NodeOption(String label, String text) {
        this.label = label;
        this.text = text;
    }

    /** Returns the name in files. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
