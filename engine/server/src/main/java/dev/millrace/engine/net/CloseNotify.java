package dev.millrace.engine.net;

import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.internal.tcnative.SSL;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import javax.net.ssl.SSLEngine;

/**
 * Treats a client's close_notify as a half-close, so that the client still gets its replies. By
 * default Java's engine stops encrypting in TLS 1.2, and Netty's in every version.
 *
 * <p>Stateless; any thread.
 */
final class CloseNotify {
  private static final byte ALERT_RECORD = 21;

  private CloseNotify() {}

  /** Holds Netty's private flag, so that it is looked up only if BoringSSL is in use. */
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

  /** Prepares an engine whose handshake is complete. */
  static void keepOutputOpen(SSLEngine engine) {
    if (engine instanceof ReferenceCountedOpenSslEngine netty) {
      // BoringSSL can write after a close_notify, but Netty closes both directions unless it
      // believes that it has done so already. It has no public switch for this.
      Netty.RECEIVED_SHUTDOWN.set(netty, true);
    }
  }

  /**
   * Whether a record of this type ends the input and must be kept from the engine. In TLS 1.2 an
   * alert shows in the record's header; TLS 1.3 disguises it as data.
   */
  static boolean isAlert(byte recordType) {
    return recordType == ALERT_RECORD;
  }

  /** Whether the engine has decrypted a close_notify without reporting it in its result. */
  static boolean wasReceived(SSLEngine engine) {
    return engine instanceof ReferenceCountedOpenSslEngine netty
        && netty.sslPointer() != 0
        && (SSL.getShutdown(netty.sslPointer()) & SSL.SSL_RECEIVED_SHUTDOWN) != 0;
  }
}
