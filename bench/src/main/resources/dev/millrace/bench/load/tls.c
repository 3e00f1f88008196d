/* TLS with OpenSSL. After the handshake it uses memory BIOs, so socket I/O is the same as without TLS. */
#include "load.h"

#ifdef WITH_TLS
#include <openssl/err.h>
#include <openssl/ssl.h>

enum { RECORD_BYTES = 1 << 14 };

static _Noreturn void fail_tls(const char *what) {
  const char *reason = ERR_reason_error_string(ERR_get_error());
  fail("%s: %s", what, reason == NULL ? "the connection was closed" : reason);
}

/* Every server gets the same cipher and key exchange. No session is resumed. */
static SSL_CTX *context(void) {
  static SSL_CTX *shared;
  if (shared == NULL) {
    shared = SSL_CTX_new(TLS_client_method());
    if (shared == NULL || !SSL_CTX_set_min_proto_version(shared, TLS1_3_VERSION) ||
        !SSL_CTX_set_ciphersuites(shared, "TLS_AES_128_GCM_SHA256") ||
        !SSL_CTX_set1_groups_list(shared, "X25519")) {
      fail_tls("cannot set up TLS");
    }
  }
  return shared;
}

void tls_connect(struct client *client) {
  client->tls = SSL_new(context());
  if (client->tls == NULL || !SSL_set_fd(client->tls, client->fd) || SSL_connect(client->tls) != 1) {
    fail_tls("the TLS handshake failed");
  }
  SSL_set_bio(client->tls, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
}

void tls_encrypt(struct client *client, size_t capacity) {
  if (SSL_write(client->tls, client->out, (int)client->out_bytes) <= 0 ||
      !BIO_read_ex(SSL_get_wbio(client->tls), client->out, capacity, &client->out_bytes)) {
    fail_tls("cannot encrypt");
  }
}

bool tls_check_replies(struct client *client, const char *bytes, size_t length) {
  static char plain[RECORD_BYTES];
  BIO *records = SSL_get_rbio(client->tls);
  bool answered = false;
  BIO_write(records, bytes, (int)length);
  while (BIO_ctrl_pending(records) > 0) {
    int count = SSL_read(client->tls, plain, sizeof plain);
    if (count > 0) {
      answered = resp_check_replies(client, plain, (size_t)count);
    } else if (SSL_get_error(client->tls, count) != SSL_ERROR_WANT_READ) {
      fail_tls("cannot decrypt");
    }
  }
  return answered;
}

void tls_close(struct client *client) { SSL_free(client->tls); }

#else /* Runs without TLS do not need OpenSSL's headers. */

void tls_connect(struct client *client) { (void)client, fail("compiled without TLS"); }
void tls_encrypt(struct client *client, size_t capacity) { (void)client, (void)capacity; }
bool tls_check_replies(struct client *client, const char *bytes, size_t length) {
  return (void)client, (void)bytes, (void)length, false;
}
void tls_close(struct client *client) { (void)client; }

#endif
