package dev.millrace.engine.tls;

import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes session tickets expire by rotating their encryption key. BoringSSL would otherwise accept a
 * TLS 1.3 ticket for two days, whatever the session timeout. The key is replaced twice per timeout
 * period, and the previous key is still accepted. A ticket therefore lasts between 50 % and 100 %
 * of the timeout.
 *
 * <p>Threads: one at a time.
 */
final class TicketKeys {
  private final SecureRandom random = new SecureRandom();
  private final OpenSslSessionContext sessions;
  private final LongSupplier nanoClock;
  private final long startNanos;
  private final long periodNanos;
  private long period;
  private @Nullable OpenSslSessionTicketKey key;

  TicketKeys(OpenSslSessionContext sessions, int timeoutSeconds, LongSupplier nanoClock) {
    this.sessions = sessions;
    this.nanoClock = nanoClock;
    this.startNanos = nanoClock.getAsLong();
    this.periodNanos = TimeUnit.SECONDS.toNanos(timeoutSeconds) / 2;
  }

  /** Replaces the ticket key if it is due. Called before each handshake, so no timer is needed. */
  void rotateIfDue() {
    long now = (nanoClock.getAsLong() - startNanos) / periodNanos;
    OpenSslSessionTicketKey previous = key;
    if (previous != null && now == period) {
      return;
    }
    OpenSslSessionTicketKey next =
        new OpenSslSessionTicketKey(
            randomBytes(OpenSslSessionTicketKey.NAME_SIZE),
            randomBytes(OpenSslSessionTicketKey.HMAC_KEY_SIZE),
            randomBytes(OpenSslSessionTicketKey.AES_KEY_SIZE));
    if (previous != null && now == period + 1) {
      sessions.setTicketKeys(next, previous);
    } else {
      sessions.setTicketKeys(next);
    }
    key = next;
    period = now;
  }

  private byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
