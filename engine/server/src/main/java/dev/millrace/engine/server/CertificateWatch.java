package dev.millrace.engine.server;

import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.pipeline.Periodic;
import org.jspecify.annotations.Nullable;

/**
 * {@code tls-auto-reload-interval}: starts a check for renewed certificates that often. The check
 * reads files, so it has a thread of its own.
 *
 * <p>Owned by: executor thread.
 */
final class CertificateWatch implements Periodic {
  private final NumberDirective intervalSeconds;
  private final Runnable check;
  private long lastCheckMillis;
  private @Nullable Thread checking;

  CertificateWatch(NumberDirective intervalSeconds, Runnable check) {
    this.intervalSeconds = intervalSeconds;
    this.check = check;
  }

  @Override
  public void tick(long nowMillis) {
    long interval = intervalSeconds.value() * 1000;
    // The distance, because the wall clock can be set back.
    boolean isDue = interval > 0 && Math.abs(nowMillis - lastCheckMillis) >= interval;
    if (isDue && (checking == null || !checking.isAlive())) {
      lastCheckMillis = nowMillis;
      checking = Thread.ofPlatform().daemon().name("millrace-certificates").start(check);
    }
  }
}
