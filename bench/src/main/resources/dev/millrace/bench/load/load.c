/*
 * A load generator for a server on 127.0.0.1: one thread, every reply checked.
 * NativeLoad.java runs it.
 *
 *   load PORT plain|tls|handshakes io_uring|epoll CLIENTS PIPELINE VALUE_BYTES KEY_FILE REQUEST...
 *
 * It connects and prints how it does I/O. Each line on standard input then starts a run:
 *
 *   closed NANOS REQUESTS   Each client sends a batch, waits for all its replies, and sends the next
 *                           one, until the time or request limit is reached.
 *   open NANOS RATE SEED    Requests are sent at the times of a Poisson process, by the clients in
 *                           turn, whether or not earlier ones are answered. Needs "plain" and a
 *                           PIPELINE of 1.
 *
 * A run prints "REQUESTS NANOS CPU_NANOS", then p50, p99 and p99.9 of the latency, and the same percentiles of
 * how late an open loop sent its requests, in nanoseconds. The connections stay open between runs.
 */
#define _GNU_SOURCE
#include "load.h"
#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { SILENCE_SECONDS_MAX = 60 };
/* An open loop that is behind schedule polls for replies after this many sends. */
enum { BURST = 16 };
enum { EVENTS = 64, READ_BYTES = 1 << 17, CONNECTS_AHEAD_MAX = 128, FIRST_REQUEST_ARGUMENT = 8 };

static enum { PLAIN, TLS, HANDSHAKES } security;
static enum { BLOCKING, EPOLL, URING } io;
static int port, client_count, pipeline, epoll, timer;
static size_t out_capacity;
static struct client *clients;

/* The current run. */
static enum { CLOSED, OPEN } loop;
static int64_t now, deadline, requests_left;
static int batches_waiting;
static struct histogram latencies, send_delays;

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
static void read_clock(void) {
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

static void time_replies_from_schedule(struct client *client, const char *bytes, size_t length) {
  unsigned first = client->replies;
  resp_check_replies(client, bytes, length);
  for (unsigned number = first; number != client->replies; number++) {
    histogram_add(&latencies, now - request_at(client, number)->due_at);
    batches_waiting--;
  }
}

static bool on_bytes(struct client *client, const char *bytes, size_t length) {
  if (loop == OPEN) {
    time_replies_from_schedule(client, bytes, length);
    return false;
  }
  bool answered = security == PLAIN ? resp_check_replies(client, bytes, length)
                                    : tls_check_replies(client, bytes, length);
  if (!answered) return false;
  histogram_add(&latencies, now - client->sent_at);
  batches_waiting--;
  if (security == HANDSHAKES || !wants_more()) return false;
  begin_batch(client);
  return true;
}

static void send_batch(struct client *client) {
  if (io == URING) {
    /* An open loop reuses client->out before the reply, so its send must not stay pending. */
    uring_send(client, loop == OPEN ? MSG_DONTWAIT : 0);
  } else if (send(client->fd, client->out, client->out_bytes, 0) != (ssize_t)client->out_bytes) {
    fail("cannot send: %s", strerror(errno));
  }
}

static void receive(struct client *client) {
  static char bytes[READ_BYTES];
  ssize_t length = recv(client->fd, bytes, sizeof bytes, 0);
  if (length <= 0) fail("the connection was lost: %s", length == 0 ? "closed" : strerror(errno));
  if (io == BLOCKING || loop == OPEN) read_clock();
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
  timer = timerfd_create(CLOCK_MONOTONIC, 0);
  struct epoll_event expiry = {.events = EPOLLIN | EPOLLET, .data.ptr = NULL};
  if (epoll_ctl(epoll, EPOLL_CTL_ADD, timer, &expiry) != 0) fail("timerfd: %s", strerror(errno));
  for (int i = 0; i < client_count; i++) {
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = &clients[i]};
    if (epoll_ctl(epoll, EPOLL_CTL_ADD, clients[i].fd, &event) != 0) fail("epoll: %s", strerror(errno));
  }
}

static void epoll_poll(int64_t until) {
  static int64_t timer_set_to;
  if (until != NO_WAIT && until != NO_DEADLINE && until != timer_set_to) {
    timer_set_to = until;
    struct itimerspec at = {.it_value = {until / NANOS_PER_SECOND, until % NANOS_PER_SECOND}};
    timerfd_settime(timer, TFD_TIMER_ABSTIME, &at, NULL);
  }
  struct epoll_event events[EVENTS];
  int count = epoll_wait(epoll, events, EVENTS, until == NO_WAIT ? 0 : -1);
  read_clock();
  for (int i = 0; i < count; i++) {
    if (events[i].data.ptr != NULL) receive(events[i].data.ptr);
  }
}

/* Both backends use an absolute timer, which has no slack. A wait timeout would fire up to 50 µs late. */
static void poll_until(int64_t until) { (io == URING ? uring_poll : epoll_poll)(until <= now ? NO_WAIT : until); }

static void run_on_open_connections(void) {
  for (int i = 0; i < client_count && requests_left > 0; i++) {
    begin_batch(&clients[i]);
    send_batch(&clients[i]);
  }
  while (batches_waiting > 0) poll_until(NO_DEADLINE);
}

static void run_handshakes(struct client *client) {
  do {
    connect_client(client);
    exchange_one_batch(client);
    tls_close(client);
    close(client->fd);
  } while (wants_more());
}

/* The time to the next arrival of a Poisson process is exponentially distributed. */
static int64_t next_gap(double per_second) { return llround(-log(1 - drand48()) / per_second * NANOS_PER_SECOND); }

static bool has_room(const struct client *client) { return client->requests - client->replies < WINDOW; }

/* A request whose client has a full window waits here, and that time counts as its latency. */
static void run_on_schedule(double per_second) {
  int64_t due_at = now + next_gap(per_second);
  struct client *next = clients;
  while (due_at < deadline) {
    /* At most one request per client, because each client has a single send buffer. */
    for (int i = 0; i < BURST && i < client_count && due_at <= now && due_at < deadline && has_room(next); i++) {
      begin_batch(next);
      request_at(next, next->requests - 1)->due_at = due_at;
      histogram_add(&send_delays, now - due_at);
      send_batch(next);
      due_at += next_gap(per_second);
      if (++next == clients + client_count) next = clients;
    }
    poll_until(!has_room(next) ? NO_DEADLINE : due_at < deadline ? due_at : deadline);
  }
  while (batches_waiting > 0) poll_until(NO_DEADLINE);
  while (now < deadline) poll_until(deadline);
}

static void print_percentiles(const struct histogram *histogram) {
  printf(" %" PRId64 " %" PRId64 " %" PRId64, histogram_at(histogram, 500), histogram_at(histogram, 990),
         histogram_at(histogram, 999));
}

static void run(const char *order) {
  int64_t nanos_max;
  double per_second = 0;
  long seed;
  if (sscanf(order, "closed %" SCNd64 " %" SCNd64, &nanos_max, &requests_left) == 2) {
    loop = CLOSED;
  } else if (sscanf(order, "open %" SCNd64 " %lf %ld", &nanos_max, &per_second, &seed) == 3) {
    if (security != PLAIN || pipeline != 1) fail("an open loop has neither TLS nor batches");
    loop = OPEN;
    srand48(seed);
  } else {
    fail("unknown order; see load.c");
  }
  memset(&latencies, 0, sizeof latencies);
  memset(&send_delays, 0, sizeof send_delays);
  int64_t cpu_before = nanos(CLOCK_PROCESS_CPUTIME_ID);
  alarm(SILENCE_SECONDS_MAX);
  read_clock();
  int64_t start = now;
  deadline = nanos_max > INT64_MAX - start ? INT64_MAX : start + nanos_max;
  if (loop == OPEN) {
    run_on_schedule(per_second);
  } else if (security == HANDSHAKES) {
    run_handshakes(clients);
  } else {
    run_on_open_connections();
  }
  read_clock();
  printf("%" PRId64 " %" PRId64 " %" PRId64, latencies.count * pipeline, now - start,
         nanos(CLOCK_PROCESS_CPUTIME_ID) - cpu_before);
  print_percentiles(&latencies);
  print_percentiles(&send_delays);
  putchar('\n');
}

static void create_clients(size_t batch_bytes_max) {
  struct rlimit files;
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
  /* The extra space is for the headers and tags of TLS records. */
  out_capacity = batch_bytes_max + batch_bytes_max / 256 + 64;
  clients = allocate((size_t)client_count, sizeof *clients);
  unsigned ring_size = WINDOW;
  while (ring_size < (unsigned)pipeline) ring_size *= 2;
  for (int i = 0; i < client_count; i++) {
    clients[i].out = allocate(1, out_capacity);
    clients[i].sent = allocate(ring_size, sizeof(struct sent));
    clients[i].sent_mask = ring_size - 1;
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
    struct uring_handlers handlers = {read_clock, on_bytes};
    io = strcmp(argv[3], "io_uring") == 0 && uring_open(clients, client_count, handlers) ? URING : EPOLL;
    if (io == EPOLL) epoll_open();
  }
  printf("ready %s\n", io == URING ? "io_uring" : io == EPOLL ? "epoll" : "blocking sockets");
  for (;;) {
    char order[LINE_BYTES];
    alarm(0);
    if (fgets(order, sizeof order, stdin) == NULL) break;
    run(order);
  }
  if (io == URING) uring_close();
  return 0;
}
