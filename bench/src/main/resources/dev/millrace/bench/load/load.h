/* What the files of the load generator share. load.c describes the program. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LINE_BYTES = 96, KEY_DIGITS = 12 };

/* A request that has been sent, kept to check its reply. */
struct sent {
  char reply_type; /* the first byte of the reply, or 0 if any type but an error will do */
  char key[KEY_DIGITS];
};

/* One client. It sends a batch, waits for all its replies, and sends the next one. */
struct client {
  int fd;
  struct ssl_st *tls;
  char *out;
  size_t out_bytes;
  int64_t sent_at;
  int next_form;
  struct sent *batch;

  /* The state of the reply parser. */
  int replies, line_bytes;
  long elements_left, bulk_bytes, bulk_left;
  char line[LINE_BYTES];
};

/* load.c */
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void *allocate(size_t count, size_t bytes);
void read_clock(void);
/* Takes bytes from the socket. Returns whether client->out holds a new batch to send. */
bool on_bytes(struct client *client, const char *bytes, size_t length);

/* resp.c */
/* Returns the largest size of a batch. */
size_t resp_prepare(char **requests, int count, int pipeline, int value_bytes, const char *key_file);
void resp_encode_batch(struct client *client);
/* Returns whether the batch is now answered. Ends the program at a wrong reply. */
bool resp_check_replies(struct client *client, const char *bytes, size_t length);

/* uring.c */
/* Returns false where the kernel is older than Linux 6.1, or forbids io_uring. */
bool uring_open(struct client *clients, int count);
void uring_send(struct client *client);
void uring_poll(void);
void uring_close(void);

/* tls.c */
void tls_connect(struct client *client);
/* Replaces the batch in client->out with its records. */
void tls_encrypt(struct client *client, size_t capacity);
/* Decrypts the bytes for resp_check_replies, and returns its result. */
bool tls_check_replies(struct client *client, const char *bytes, size_t length);
void tls_close(struct client *client);
