/*
 * A closed-loop load generator for a server on 127.0.0.1: one thread, every reply checked.
 * NativeLoad.java runs it.
 *
 *   load PORT plain|tls|handshakes io_uring|epoll CLIENTS PIPELINE VALUE_BYTES KEY_FILE REQUEST...
 *
 * It connects and prints how it does I/O. Each line "NANOS REQUESTS" on standard input then starts
 * a run, which ends at the first of those two limits and prints
 * "REQUESTS NANOS CPU_NANOS P50_NANOS P99_NANOS". The connections stay open between runs.
 */
#define _GNU_SOURCE
#include "load.h"
#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum { NANOS_PER_SECOND = 1000000000, SILENCE_SECONDS_MAX = 60, LATENCIES_MAX = 1 << 20 };
enum { EVENTS = 64, READ_BYTES = 1 << 17, CONNECTS_AHEAD_MAX = 128, FIRST_REQUEST_ARGUMENT = 8 };

static enum { PLAIN, TLS, HANDSHAKES } security;
static enum { BLOCKING, EPOLL, URING } io;
static int port, client_count, pipeline, epoll;
static size_t out_capacity;
static struct client *clients;

/* The current run. */
static int64_t now, deadline, requests_left, batches_answered, *latencies;
static int batches_waiting;

void fail(const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  vprintf(format, arguments);
  va_end(arguments);
  putchar('\n');
  exit(1);
}

void *allocate(size_t count, size_t bytes) {
  void *memory = calloc(count, bytes);
  if (memory == NULL) fail("out of memory");
  return memory;
}

static void on_silence(int signal) {
  static const char message[] = "the server has stopped replying\n";
  (void)signal;
  _exit(write(STDOUT_FILENO, message, sizeof message - 1) < 0 ? 2 : 1);
}

static int64_t nanos(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return (int64_t)time.tv_sec * NANOS_PER_SECOND + time.tv_nsec;
}

/* Called after each wait for replies, so it also postpones the alarm. */
void read_clock(void) {
  static int64_t alarm_set_at;
  now = nanos(CLOCK_MONOTONIC);
  if (now - alarm_set_at > NANOS_PER_SECOND) {
    alarm_set_at = now;
    alarm(SILENCE_SECONDS_MAX);
  }
}

static void begin_batch(struct client *client) {
  resp_encode_batch(client);
  if (security != PLAIN) tls_encrypt(client, out_capacity);
  client->sent_at = now;
  requests_left -= pipeline;
  batches_waiting++;
}

static bool wants_more(void) { return requests_left > 0 && now < deadline; }

bool on_bytes(struct client *client, const char *bytes, size_t length) {
  bool answered = security == PLAIN ? resp_check_replies(client, bytes, length)
                                    : tls_check_replies(client, bytes, length);
  if (!answered) return false;
  latencies[batches_answered++ % LATENCIES_MAX] = now - client->sent_at;
  batches_waiting--;
  if (security == HANDSHAKES || !wants_more()) return false;
  begin_batch(client);
  return true;
}

static void send_batch(struct client *client) {
  if (io == URING) {
    uring_send(client);
  } else if (send(client->fd, client->out, client->out_bytes, 0) != (ssize_t)client->out_bytes) {
    fail("cannot send: %s", strerror(errno));
  }
}

static void receive(struct client *client) {
  static char bytes[READ_BYTES];
  ssize_t length = recv(client->fd, bytes, sizeof bytes, 0);
  if (length <= 0) fail("the connection was lost: %s", length == 0 ? "closed" : strerror(errno));
  if (io == BLOCKING) read_clock();
  if (on_bytes(client, bytes, (size_t)length)) send_batch(client);
}

static void connect_client(struct client *client) {
  struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
  server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  /* Closing with a reset leaves no port in TIME_WAIT. */
  struct linger reset = {.l_onoff = 1, .l_linger = 0};
  int on = 1;
  client->fd = socket(AF_INET, SOCK_STREAM, 0);
  if (client->fd < 0 || setsockopt(client->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      setsockopt(client->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) != 0 ||
      connect(client->fd, (struct sockaddr *)&server, sizeof server) != 0) {
    fail("cannot connect: %s", strerror(errno));
  }
  if (security != PLAIN) tls_connect(client);
}

static void exchange_one_batch(struct client *client) {
  begin_batch(client);
  send_batch(client);
  while (batches_waiting > 0) receive(client);
}

static void connect_all(void) {
  for (int i = 0; i < client_count; i++) {
    connect_client(&clients[i]);
    /* Waiting for a reply now and then keeps the server's accept queue from overflowing. */
    if (i % CONNECTS_AHEAD_MAX == CONNECTS_AHEAD_MAX - 1) exchange_one_batch(&clients[i]);
  }
}

static void epoll_open(void) {
  epoll = epoll_create1(0);
  for (int i = 0; i < client_count; i++) {
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = &clients[i]};
    if (epoll_ctl(epoll, EPOLL_CTL_ADD, clients[i].fd, &event) != 0) fail("epoll: %s", strerror(errno));
  }
}

static void epoll_poll(void) {
  struct epoll_event events[EVENTS];
  int count = epoll_wait(epoll, events, EVENTS, -1);
  read_clock();
  for (int i = 0; i < count; i++) receive(events[i].data.ptr);
}

static void run_on_open_connections(void) {
  for (int i = 0; i < client_count && requests_left > 0; i++) {
    begin_batch(&clients[i]);
    send_batch(&clients[i]);
  }
  while (batches_waiting > 0) (io == URING ? uring_poll : epoll_poll)();
}

static void run_handshakes(struct client *client) {
  do {
    connect_client(client);
    exchange_one_batch(client);
    tls_close(client);
    close(client->fd);
  } while (wants_more());
}

static int ascending(const void *a, const void *b) {
  int64_t left = *(const int64_t *)a, right = *(const int64_t *)b;
  return (left > right) - (left < right);
}

static void run(int64_t nanos_max, int64_t requests_max) {
  int64_t cpu_before = nanos(CLOCK_PROCESS_CPUTIME_ID);
  alarm(SILENCE_SECONDS_MAX);
  read_clock();
  int64_t start = now;
  deadline = nanos_max > INT64_MAX - start ? INT64_MAX : start + nanos_max;
  requests_left = requests_max;
  batches_answered = 0;
  if (security == HANDSHAKES) {
    run_handshakes(clients);
  } else {
    run_on_open_connections();
  }
  read_clock();
  int64_t cpu = nanos(CLOCK_PROCESS_CPUTIME_ID) - cpu_before;
  size_t kept = (size_t)(batches_answered < LATENCIES_MAX ? batches_answered : LATENCIES_MAX);
  qsort(latencies, kept, sizeof *latencies, ascending);
  printf("%" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 "\n", batches_answered * pipeline,
         now - start, cpu, latencies[kept / 2], latencies[kept * 99 / 100]);
}

static void create_clients(size_t batch_bytes_max) {
  struct rlimit files;
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
  /* The excess is for the headers and tags of TLS records. */
  out_capacity = batch_bytes_max + batch_bytes_max / 256 + 64;
  clients = allocate((size_t)client_count, sizeof *clients);
  latencies = allocate(LATENCIES_MAX, sizeof *latencies);
  for (int i = 0; i < client_count; i++) {
    clients[i].out = allocate(1, out_capacity);
    clients[i].batch = allocate((size_t)pipeline, sizeof(struct sent));
    clients[i].next_form = i;
  }
}

int main(int argc, char **argv) {
  if (argc <= FIRST_REQUEST_ARGUMENT) fail("too few arguments; see load.c");
  setvbuf(stdout, NULL, _IOLBF, 0);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGALRM, on_silence);
  port = atoi(argv[1]);
  security = strcmp(argv[2], "plain") == 0 ? PLAIN : strcmp(argv[2], "tls") == 0 ? TLS : HANDSHAKES;
  client_count = atoi(argv[4]);
  pipeline = atoi(argv[5]);
  create_clients(resp_prepare(argv + FIRST_REQUEST_ARGUMENT, argc - FIRST_REQUEST_ARGUMENT, pipeline,
                              atoi(argv[6]), argv[7]));
  read_clock();
  if (security != HANDSHAKES) {
    connect_all();
    io = strcmp(argv[3], "io_uring") == 0 && uring_open(clients, client_count) ? URING : EPOLL;
    if (io == EPOLL) epoll_open();
  }
  printf("ready %s\n", io == URING ? "io_uring" : io == EPOLL ? "epoll" : "blocking sockets");
  for (;;) {
    int64_t nanos_max, requests_max;
    alarm(0);
    if (scanf("%" SCNd64 " %" SCNd64, &nanos_max, &requests_max) != 2) break;
    run(nanos_max, requests_max);
  }
  if (io == URING) uring_close();
  return 0;
}
