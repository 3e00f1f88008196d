package dev.millrace.engine.tls;

import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches from Java's TLS engine to BoringSSL while many clients reconnect at once. A BoringSSL
 * handshake needs less than half the CPU time.
 *
 * <p>BoringSSL rejects some key types in client certificates, which is why mutual TLS defaults to
 * Java's engine. To avoid locking clients out, this class first observes {@value #CLIENTS_MIN}
 * verified clients, counted since the certificates were last loaded. It switches only if BoringSSL
 * supports every key type seen.
 *
 * <p>Threads: any.
 */
final class StormEngine implements AutoCloseable {
  static final int CLIENTS_MIN = 8;

  private static final Logger LOG = LoggerFactory.getLogger(StormEngine.class);

  private enum State {
    OBSERVING,
    OPEN,
    RULED_OUT
  }

  private final Supplier<@Nullable BoringSsl> opener;
  private State state = State.OBSERVING;
  private @Nullable BoringSsl boringSsl;
  private int clients;

  /**
   * Starts without BoringSSL.
   *
   * @param opener sets up BoringSSL when it is first needed; returns null if this configuration
   *     must not use BoringSSL
   */
  StormEngine(Supplier<@Nullable BoringSsl> opener) {
    this.opener = opener;
  }

  /**
   * Records a verified client certificate. If BoringSSL does not support its key type, all later
   * handshakes use Java's engine.
   */
  synchronized void verified(X509Certificate client) {
    clients = Math.min(clients + 1, CLIENTS_MIN);
    if (!BoringSslLimits.accepts(client.getPublicKey())) {
      close();
    }
  }

  /**
   * Creates a BoringSSL engine, which the caller must release. Returns null if Java's engine must
   * be used.
   */
  synchronized @Nullable SSLEngine newEngine() {
    if (state == State.OBSERVING && clients == CLIENTS_MIN) {
      state = State.RULED_OUT;
      boringSsl = opener.get();
      if (boringSsl != null) {
        state = State.OPEN;
        LOG.info("Many TLS handshakes are waiting: BoringSSL computes them whenever that is so");
      }
    }
    return boringSsl == null ? null : boringSsl.newEngine();
  }

  @Override
  public synchronized void close() {
    state = State.RULED_OUT;
    if (boringSsl != null) {
      boringSsl.close();
    }
  }
}
