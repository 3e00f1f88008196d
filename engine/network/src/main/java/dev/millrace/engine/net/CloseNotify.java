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
   * Gives access to Netty's private {@code receivedShutdown} field. This is a separate class so
   * that the reflective lookup runs only if BoringSSL is in use.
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
      // When a close_notify arrives, Netty closes both directions, although BoringSSL could keep
      // writing. Netty has no option to turn that off. So set its private flag in advance, which
      // makes Netty believe that it has already handled the close_notify.
      Netty.RECEIVED_SHUTDOWN.set(netty, true);
    }
  }

  /**
   * Whether a TLS record is an alert, such as close_notify. Only TLS 1.2 alerts are detected,
   * because TLS 1.3 alerts look like data records.
   *
   * <p>The caller must treat an alert as the end of the input. It must not pass the alert to the
   * TLS engine, because the engine would close the output too.
   */
  static boolean isAlert(byte recordType) {
    return recordType == ALERT_RECORD;
  }

  /**
   * Whether the client has sent a TLS close_notify. This asks BoringSSL directly, because {@link
   * #keepOutputOpen} stops {@code SSLEngine.unwrap} from reporting it.
   */
  static boolean wasReceived(SSLEngine engine) {
    return engine instanceof ReferenceCountedOpenSslEngine netty
        && netty.sslPointer() != 0
        && (SSL.getShutdown(netty.sslPointer()) & SSL.SSL_RECEIVED_SHUTDOWN) != 0;
  }
}
