package dev.millrace.engine.net;

import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.internal.tcnative.SSL;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import javax.net.ssl.SSLEngine;

/**
 * Treats a client's TLS close_notify as a half-close, so that the client still gets its replies. By
 * default, a TLS engine stops sending once it receives close_notify. Java's engine does that with
 * TLS 1.2, and Netty's engine with every TLS version.
 *
 * <p>Stateless and thread-safe.
 */
final class CloseNotify {
  private static final byte ALERT_RECORD = 21;

  private CloseNotify() {}

  /**
   * Holder for the handle of Netty's private {@code receivedShutdown} field, so that it is looked
   * up only if BoringSSL is in use.
   */
  private static final class Netty {
    static final VarHandle RECEIVED_SHUTDOWN = find();

    private static VarHandle find() {
      try {
        return MethodHandles.privateLookupIn(
                ReferenceCountedOpenSslEngine.class, MethodHandles.lookup())
            .findVarHandle(ReferenceCountedOpenSslEngine.class, "receivedShutdown", boolean.class);
      } catch (ReflectiveOperationException e) {
        throw new LinkageError("this version of Netty cannot half-close a TLS session", e);
      }
    }
  }

  /**
   * Makes the engine keep its output open after a close_notify. Call once the handshake is
   * complete.
   */
  static void keepOutputOpen(SSLEngine engine) {
    if (engine instanceof ReferenceCountedOpenSslEngine netty) {
      // Netty closes both directions when a close_notify arrives, although BoringSSL could keep
      // writing. There is no option to prevent that. So set the private flag that tells Netty it
      // has already handled the close_notify.
      Netty.RECEIVED_SHUTDOWN.set(netty, true);
    }
  }

  /**
   * Whether a TLS record is an alert, such as close_notify. The caller must treat an alert as the
   * end of the input, and must not pass it to the engine, which would close the output too. This
   * detects only TLS 1.2 alerts, because in TLS 1.3 they have the same record type as data.
   */
  static boolean isAlert(byte recordType) {
    return recordType == ALERT_RECORD;
  }

  /** Whether BoringSSL has received a close_notify that the unwrap result did not report. */
  static boolean wasReceived(SSLEngine engine) {
    return engine instanceof ReferenceCountedOpenSslEngine netty
        && netty.sslPointer() != 0
        && (SSL.getShutdown(netty.sslPointer()) & SSL.SSL_RECEIVED_SHUTDOWN) != 0;
  }
}
