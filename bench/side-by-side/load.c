// Sends commands to a server that speaks RESP, and prints what it measured. A program in C needs little of the cores that it
// shares with the servers, and no time to warm up.
//
//   load [option=value ...] PORT[:TAG] ...
//
// Connections are distributed over the ports. Keys are `{TAG}` and eight random digits; an empty TAG spreads them over all slots.
// A connection sends `pipeline` commands, waits for all replies, and begins again. If a server replies MOVED, the connection goes
// to the port that it names. SIGTERM ends the measurement early.
//
//   op=set|get|fill     fill: writes each key once, however long that takes
//   op=hset|zadd|lpush|xadd|eval|exec    eval: a script that sets a key; exec: a transaction that does
//   op=record|numbers|del    a hash with eight fields; a set of twenty numbers; all with the keys of `set`
//   each=N              sends the command for N different keys in a scattered order, however long that takes
//   connections=50  pipeline=1  size=100  keys=100000  warmup=0  seconds=10
//   wait=1              sends `WAIT 1 0` after the commands, for Valkey; waitaof=1 sends `WAITAOF 1 1 0`
//   readonly=1          begins each connection with READONLY
//   rate=N              sends N requests per second. The latency counts from when a request was due, also if no connection was free,
//                       and the measurement ends with the reply to the last request that was due
//   mayfail=1           error replies are counted, but do not change the exit code
//   pids=PID,PID,...    the processes whose CPU time counts
//
// Output: operations per second, latency in us (p50, p99, p99.9), CPU time in us per operation, number of errors,
// longest latency in us, length of the measurement in s.
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { MAX_CONNECTIONS = 4096, INPUT = 1 << 16, STEPS = 64 };         // STEPS of the histogram for each power of two
enum { PATIENCE_SECONDS = 120 };                                      // the longest time without any reply

struct connection {
    int fd, port;
    long due;                                                         // replies that are missing
    char *request, *first_key;
    size_t command_bytes, request_bytes;
    long *next_key;                                                   // of `fill`; shared by the connections of one target
    size_t value_rest, received;                                      // value_rest: bytes of a reply that are still to come
    uint64_t sent_at;
    char input[INPUT];
};

static struct connection connections[MAX_CONNECTIONS];
static uint64_t latencies[64 * STEPS], operations, errors, longest;
static long count = 50, pipeline = 1, size = 100, keys = 100000, seconds = 10, warmup = 0, wait_for = 0;
static long wait_aof = 0, readonly = 0, rate = 0, may_fail = 0, each = 0, scatter = 1, next_keys[MAX_CONNECTIONS];
static const char *op = "set", *pids = "";

// The words of each command. K: key, V: value, S: script; a point begins the next command. `lines`: lines of the replies.
// `prefix` gives a type keys of its own.
static const struct operation { const char *name, *prefix; int lines; const char *words; } operations_known[] = {
    {"get", "", 1, "GET K"}, {"set", "", 1, "SET K V"}, {"fill", "", 1, "SET K V"}, {"del", "", 1, "DEL K"},
    {"record", "", 1, "HSET K name V mail V city V street V phone V role V since V token V"},
    {"numbers", "", 1, "SADD K 3 17 204 310 977 1024 1850 2301 4096 5150 7777 9001 10240 12345 16000 20480 23456 27182 30000 31415"},
    {"hset", "h", 1, "HSET K field V"}, {"zadd", "z", 1, "ZADD K 1 V"}, {"lpush", "l", 1, "LPUSH K V"},
    {"xadd", "x", 1, "XADD K * field V"}, {"eval", "e", 1, "EVAL S 1 K V"}, {"exec", "e", 4, "MULTI . SET K V . EXEC"}};
static const struct operation *operation;
static const char script[] = "return redis.call('SET', KEYS[1], ARGV[1])";
static int poll_fd, timer_fd;
static volatile sig_atomic_t is_stopped;

static uint64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000ull + time.tv_nsec;
}

// Each run has other keys. Otherwise it would find those of the run before it in the caches.
static uint64_t random_number(void) {
    static uint64_t state;
    if (state == 0) state = now();
    state ^= state << 13;
    state ^= state >> 7;
    return state ^= state << 17;
}

// Returns the CPU time of the servers in ns.
static uint64_t cpu(void) {
    uint64_t ticks = 0;
    for (char *at = (char *)pids; *at; at += *at == ',') {
        char path[64], stat[1024] = "";
        snprintf(path, sizeof path, "/proc/%ld/stat", strtol(at, &at, 10));
        FILE *file = fopen(path, "r");
        if (!file) errx(1, "a server has ended: there is no %s", path);
        if (!fgets(stat, sizeof stat, file)) errx(1, "cannot read %s", path);
        fclose(file);
        char *field = strrchr(stat, ')');                             // the name may contain spaces
        for (int i = 0; field && i < 12; i++) field = strchr(field + 1, ' ');
        if (!field) errx(1, "cannot read %s", path);
        ticks += strtoul(field, &field, 10);
        ticks += strtoul(field, NULL, 10);
    }
    return ticks * (1000000000ull / sysconf(_SC_CLK_TCK));
}

static void open_connection(struct connection *at) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(at->port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    at->fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(at->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (connect(at->fd, (void *)&address, sizeof address)) err(1, "port %d", at->port);
    if (readonly && (write(at->fd, "READONLY\r\n", 10) != 10 || read(at->fd, at->input, INPUT) != 5)) errx(1, "READONLY is refused");
    epoll_ctl(poll_fd, EPOLL_CTL_ADD, at->fd, &(struct epoll_event){.events = EPOLLIN, .data.ptr = at});
    at->received = at->value_rest = 0;
}

static void send_request(struct connection *to) {
    to->due = pipeline * operation->lines + (wait_for > 0) + 3 * (wait_aof > 0);
    if (write(to->fd, to->request, to->request_bytes) != (ssize_t)to->request_bytes) err(1, "port %d", to->port);
}

static void send_next(struct connection *to, uint64_t due_at) {
    to->sent_at = due_at;
    for (long i = 0; i < pipeline; i++) {
        long key = each ? (*to->next_key)++ % each * scatter % keys : (long)(random_number() % keys);
        for (int digit = 7; digit >= 0; digit--, key /= 10) to->first_key[i * to->command_bytes + digit] = '0' + key % 10;
    }
    send_request(to);
}

// Writes the commands of one operation, and returns their end. *digits receives the place of the digits in the key.
static char *write_commands(char *at, const char *tag, char **digits) {
    for (const char *command = operation->words; *command;) {
        const char *end = strchr(command, '.') ? strchr(command, '.') - 1 : command + strlen(command);
        int words = 1;
        for (const char *c = command; c < end; c++) words += *c == ' ';
        at += sprintf(at, "*%d\r\n", words);
        for (const char *word = command; word < end;) {
            int length = strcspn(word, " ");
            if (length == 1 && *word == 'K') {
                at += sprintf(at, "$%zu\r\n{%s}%s00000000\r\n", strlen(tag) + 10 + strlen(operation->prefix), tag, operation->prefix);
                *digits = at - 10;
            } else if (length == 1 && *word == 'V') {
                at += sprintf(at, "$%ld\r\n", size);
                at = (char *)memset(at, 'x', size) + size;
                at += sprintf(at, "\r\n");
            } else if (length == 1 && *word == 'S')
                at += sprintf(at, "$%zu\r\n%s\r\n", strlen(script), script);
            else
                at += sprintf(at, "$%d\r\n%.*s\r\n", length, length, word);
            word += length + 1;
        }
        command = *end ? end + 3 : end;
    }
    return at;
}

static void prepare(struct connection *of, const char *tag) {
    char *digits = NULL, *at = of->request = malloc(pipeline * (8 * size + 512) + 64);
    for (long i = 0; i < pipeline; i++) {
        char *begin = at;
        at = write_commands(at, tag, &digits);
        of->command_bytes = at - begin;
        if (i == 0) of->first_key = digits;
    }
    if (wait_for) at += sprintf(at, "*3\r\n$4\r\nWAIT\r\n$1\r\n%ld\r\n$1\r\n0\r\n", wait_for);
    if (wait_aof) at += sprintf(at, "*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$1\r\n%ld\r\n$1\r\n0\r\n", wait_aof);
    of->request_bytes = at - of->request;
}

// Reads replies. Returns whether all have arrived.
static int receive(struct connection *from) {
    ssize_t n = read(from->fd, from->input + from->received, INPUT - from->received);
    if (n <= 0) errx(1, "the server at port %d has closed the connection", from->port);
    char *at = from->input, *end = at + (from->received += n);
    while (at < end) {
        if (from->value_rest > 0) {
            size_t part = from->value_rest < (size_t)(end - at) ? from->value_rest : (size_t)(end - at);
            from->value_rest -= part;
            at += part;
            continue;
        }
        char *line = at, *line_end = memchr(at, '\n', end - at);
        if (!line_end) break;
        at = line_end + 1;
        *line_end = 0;
        from->due--;
        if (*line == '$' && line[1] != '-') from->value_rest = strtoul(line + 1, NULL, 10) + 2;
        if (strncmp(line, "-MOVED", 6) == 0) {
            close(from->fd);
            from->port = atoi(strrchr(line, ':') + 1);
            open_connection(from);
            send_request(from);
            return 0;
        }
        if (*line == '-' && errors++ == 0) fprintf(stderr, "load: port %d: %s\n", from->port, line + 1);
    }
    memmove(from->input, at, from->received = end - at);
    return from->due == 0 && from->value_rest == 0;
}

static void record_latency(uint64_t ns) {
    int power = 63 - __builtin_clzll(ns | STEPS);
    latencies[power * STEPS + (ns >> (power - 6)) % STEPS]++;
    operations += pipeline;
    if (ns > longest) longest = ns;
}

// Returns the latency in us that `part` of the requests did not exceed.
static double quantile(double part) {
    if (operations == 0) return 0;
    uint64_t rest = part * (operations / pipeline);
    int i = 0;
    while (i < 64 * STEPS - 1 && latencies[i] <= rest) rest -= latencies[i++];
    return (double)(((uint64_t)STEPS + i % STEPS) << (i / STEPS - 6)) / 1000;
}

static void set_option(const char *name, const char *value) {
    struct { const char *name; long *number; } numbers[] = {{"connections", &count}, {"pipeline", &pipeline}, {"size", &size},
        {"keys", &keys}, {"warmup", &warmup}, {"seconds", &seconds}, {"wait", &wait_for}, {"waitaof", &wait_aof},
        {"readonly", &readonly}, {"rate", &rate}, {"mayfail", &may_fail}, {"each", &each}};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (strncmp(name, numbers[i].name, value - name - 1) == 0) {
            *numbers[i].number = atol(value);
            return;
        }
    if (strncmp(name, "op=", 3) == 0) op = value;
    else if (strncmp(name, "pids=", 5) == 0) pids = value;
    else errx(2, "unknown option %s; see the head of load.c", name);
}

// Ends the wait for replies four times in a millisecond.
static void wake_often(void) {
    timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
    timerfd_settime(timer_fd, 0, &(struct itimerspec){{0, 250000}, {0, 250000}}, NULL);
    epoll_ctl(poll_fd, EPOLL_CTL_ADD, timer_fd, &(struct epoll_event){.events = EPOLLIN, .data.ptr = NULL});
}

static void stop(int signal) {
    (void)signal;
    is_stopped = 1;
}

// Sends the requests, and prints the figures.
static void measure(void) {
    struct connection *idle[MAX_CONNECTIONS];
    long idle_count = 0;
    uint64_t time = now(), next_due = time, replied_at = time, cpu_before = warmup ? 0 : cpu();
    uint64_t begin = time + warmup * 1000000000ull, end = each ? UINT64_MAX : begin + seconds * 1000000000ull;
    for (long i = 0; i < count; i++)
        if (rate) idle[idle_count++] = &connections[i];
        else send_next(&connections[i], now());
    if (rate) wake_often();
    for (long filling = count; filling > 0 && (time < end || (rate && (next_due < end || idle_count < count)));) {
        struct epoll_event events[1024];
        int ready = epoll_wait(poll_fd, events, 1024, 1000);
        if (ready < 0 && errno != EINTR) err(1, "epoll_wait");
        time = now();
        if (is_stopped && time < end) end = time;
        if (time - replied_at > PATIENCE_SECONDS * 1000000000ull) errx(1, "no reply for %d s", PATIENCE_SECONDS);
        if (cpu_before == 0 && time >= begin) cpu_before = cpu();
        for (int i = 0; i < ready; i++) {
            struct connection *from = events[i].data.ptr;
            if (!from || !receive(from)) continue;
            replied_at = time;
            if (time >= begin) record_latency(now() - from->sent_at);
            if (each && *from->next_key >= each) filling--;
            else if (rate) idle[idle_count++] = from;
            else send_next(from, now());
        }
        if (rate && read(timer_fd, &(uint64_t){0}, 8) < 0 && errno != EAGAIN) err(1, "timer");
        for (; idle_count > 0 && next_due <= time && next_due < end; next_due += 1000000000ull / rate)
            send_next(idle[--idle_count], next_due);
    }
    double length = (time - begin) / 1e9;
    printf("%.0f %.0f %.0f %.0f %.1f %lu %lu %.3f\n", operations / length, quantile(0.5), quantile(0.99), quantile(0.999),
        operations ? (double)(cpu() - cpu_before) / 1000 / operations : 0, errors, longest / 1000, length);
}

int main(int argc, char **args) {
    signal(SIGTERM, stop);
    char **target = args + 1;
    for (; *target && strchr(*target, '='); target++) set_option(*target, strchr(*target, '=') + 1);
    int targets = args + argc - target;
    for (size_t i = 0; i < sizeof operations_known / sizeof *operations_known; i++)
        if (strcmp(op, operations_known[i].name) == 0) operation = &operations_known[i];
    if (!operation || targets == 0 || count < 1 || count > MAX_CONNECTIONS || pipeline < 1) errx(2, "usage: load [option=value ...] PORT[:TAG] ...");
    if (each) scatter = 982451653;                                    // A prime above the number of keys.
    if (strcmp(op, "fill") == 0) {
        each = keys;
        count = count < targets ? targets : count;
        pipeline = 20;
    }
    keys = (keys + targets - 1) / targets;
    each = (each + targets - 1) / targets;
    poll_fd = epoll_create1(0);
    for (long i = 0; i < count; i++) {
        char *tag = strchr(target[i % targets], ':');
        connections[i].port = atoi(target[i % targets]);
        prepare(&connections[i], tag ? tag + 1 : "a");
        connections[i].next_key = &next_keys[i % targets];
        open_connection(&connections[i]);
    }
    measure();
    return errors > 0 && !may_fail;
}
