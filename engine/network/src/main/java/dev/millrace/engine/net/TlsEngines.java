package dev.millrace.engine.net;

import javax.net.ssl.SSLEngine;

/** Creates the server's end of each TLS connection. Called by the handshake threads. */
@FunctionalInterface
public interface TlsEngines {
  /** Whether handshakes arrive faster than they can be computed. */
  enum Load {
    NORMAL,
    STORM
  }

  /** Creates an engine, which the caller must release. */
  SSLEngine create(Load load);
}
