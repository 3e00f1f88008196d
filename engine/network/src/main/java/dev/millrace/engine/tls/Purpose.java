package dev.millrace.engine.tls;

/** The side of a connection that a peer's certificate is checked for. */
enum Purpose {
  CLIENT,
  SERVER
}
