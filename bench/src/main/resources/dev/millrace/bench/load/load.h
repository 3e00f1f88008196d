/* Shared declarations of the load generator. load.c describes the program. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LINE_BYTES = 96, KEY_DIGITS = 12, HISTOGRAM_STEP_BITS = 8, NANOS_PER_SECOND = 1000000000 };

/* Maximum number of in-flight requests per client in an open loop. */
enum { WINDOW = 64 };

/* Special poll deadlines. Any other value is a CLOCK_MONOTONIC time. */
#define NO_WAIT 0
#define NO_DEADLINE INT64_MAX

/* A request that has been sent, kept to check its reply. */
struct sent {
  char reply_type; /* the first byte of the reply, or 0 to accept any non-error reply */
  char key[KEY_DIGITS];
  int64_t due_at; /* in an open loop: the scheduled send time */
};

/* One connection. */
struct client {
  int fd;
  struct ssl_st *tls;
  char *out;
  size_t out_bytes;
  int64_t sent_at;
  int next_form;

  /* Ring buffer of in-flight requests, numbered from `replies` up to `requests`. */
  struct sent *sent;
  unsigned sent_mask, requests, replies;

  /* The state of the reply parser. */
  int line_bytes;
  long elements_left, bulk_bytes, bulk_left;
  char line[LINE_BYTES];
};

static inline struct sent *request_at(const struct client *client, unsigned number) {
  return &client->sent[number & client->sent_mask];
}

struct histogram {
  int64_t count, buckets[(64 - HISTOGRAM_STEP_BITS) << HISTOGRAM_STEP_BITS];
};

/* histogram.c */
void histogram_add(struct histogram *histogram, int64_t nanos);
/* Returns the duration at quantile per_mille / 1000, or 0 if the histogram is empty. */
int64_t histogram_at(const struct histogram *histogram, int per_mille);

/* failure.c */
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void *allocate(size_t count, size_t bytes);

/* resp.c */
/* Returns the maximum batch size in bytes. */
size_t resp_prepare(char **requests, int count, int pipeline, int value_bytes, const char *key_file);
void resp_encode_batch(struct client *client);
/* Returns whether all replies have arrived. Exits on an incorrect reply. */
bool resp_check_replies(struct client *client, const char *bytes, size_t length);

/* uring.c */
struct uring_handlers {
  void (*after_wait)(void);
  /* Takes bytes from the socket. Returns whether client->out holds a new batch to send. */
  bool (*on_bytes)(struct client *client, const char *bytes, size_t length);
};
/* Returns false where the kernel is older than Linux 6.1, or forbids io_uring. */
bool uring_open(struct client *clients, int count, struct uring_handlers handlers);
/* The next poll sends client->out. The flags are those of send(2). */
void uring_send(struct client *client, int flags);
void uring_poll(int64_t deadline);
void uring_close(void);

/* tls.c */
void tls_connect(struct client *client);
/* Replaces the batch in client->out with its TLS records. */
void tls_encrypt(struct client *client, size_t capacity);
/* Decrypts the bytes for resp_check_replies, and returns its result. */
bool tls_check_replies(struct client *client, const char *bytes, size_t length);
void tls_close(struct client *client);
