package dev.millrace.tools.peers;

/** How a client library is told where the servers are. */
enum Way {
  /** The master's address alone. */
  ADDRESS,
  /** The addresses of all servers, without their roles. */
  LIST,
  SENTINEL,
  CLUSTER
}
