// Passes TCP connections on, and delays all bytes in both directions. It stands for a network where the kernel has no netem.
//
//   delay MICROSECONDS FROM:TO ...        FROM and TO are ports of 127.0.0.1
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/select.h>
#include <time.h>
#include <unistd.h>

enum { PIECE = 1 << 16, PIECES = 64 };                                // at most 4 MiB are under way in one direction

struct direction { int from, to; };
struct route { int listener, port; };

static uint64_t delay_ns;

static uint64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000ull + time.tv_nsec;
}

// Copies until one side ends, and then ends the other direction too.
static void *copy(void *argument) {
    struct direction *of = argument;
    struct { uint64_t due; ssize_t bytes; char data[PIECE]; } *pieces = malloc(PIECES * sizeof *pieces);
    prctl(PR_SET_TIMERSLACK, 1000);
    for (uint64_t first = 0, next = 0;;) {
        uint64_t time = now();
        if (first < next && pieces[first % PIECES].due <= time) {
            ssize_t bytes = pieces[first % PIECES].bytes;
            if (bytes <= 0 || write(of->to, pieces[first++ % PIECES].data, bytes) != bytes) break;
            continue;
        }
        fd_set input;
        FD_ZERO(&input);
        if (next - first < PIECES) FD_SET(of->from, &input);
        struct timespec pause = {0, first < next ? pieces[first % PIECES].due - time : 0};
        if (pselect(of->from + 1, &input, NULL, NULL, first < next ? &pause : NULL, NULL) > 0) {
            pieces[next % PIECES].bytes = read(of->from, pieces[next % PIECES].data, PIECE);
            pieces[next++ % PIECES].due = now() + delay_ns;
        }
    }
    shutdown(of->from, SHUT_RDWR);
    shutdown(of->to, SHUT_RDWR);
    free(pieces);
    return NULL;
}

static void *connection(void *argument) {
    struct direction *there = argument, back = {there->to, there->from};
    pthread_t thread;
    pthread_create(&thread, NULL, copy, &back);
    copy(there);
    pthread_join(thread, NULL);
    close(back.from);
    close(back.to);
    free(there);
    return NULL;
}

static struct sockaddr_in local(int port) {
    return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void *serve(void *argument) {
    struct route *route = argument;
    struct sockaddr_in target = local(route->port);
    for (;;) {
        struct direction *there = malloc(sizeof *there);
        there->from = accept(route->listener, NULL, NULL);
        there->to = socket(AF_INET, SOCK_STREAM, 0);
        if (there->from < 0 || there->to < 0 || there->to >= FD_SETSIZE) errx(1, "too many connections");
        setsockopt(there->from, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        setsockopt(there->to, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        if (connect(there->to, (void *)&target, sizeof target)) shutdown(there->from, SHUT_RDWR);
        pthread_t thread;
        pthread_create(&thread, NULL, connection, there);
        pthread_detach(thread);
    }
    return NULL;
}

int main(int argc, char **args) {
    if (argc < 3 || atol(args[1]) >= 1000000) errx(2, "usage: delay MICROSECONDS FROM:TO ...");
    signal(SIGPIPE, SIG_IGN);
    delay_ns = atol(args[1]) * 1000;
    for (int i = 2; i < argc; i++) {
        struct route *route = malloc(sizeof *route);
        int from;
        if (sscanf(args[i], "%d:%d", &from, &route->port) != 2) errx(2, "'%s' is not FROM:TO", args[i]);
        struct sockaddr_in address = local(from);
        route->listener = socket(AF_INET, SOCK_STREAM, 0);
        setsockopt(route->listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        if (bind(route->listener, (void *)&address, sizeof address) || listen(route->listener, 64)) err(1, "port %d", from);
        pthread_t thread;
        pthread_create(&thread, NULL, serve, route);
    }
    pause();
}
