package dev.millrace.engine.server;

import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.pipeline.Periodic;
import org.jspecify.annotations.Nullable;

/**
 * Checks for renewed certificates every {@code tls-auto-reload-interval} seconds. The check reads
 * files, so it runs on its own thread. Independently, the loaded certificates' validity dates are
 * checked every minute.
 *
 * <p>Owned by: executor thread.
 */
final class CertificateWatch implements Periodic {
  private static final long DATES_INTERVAL_MILLIS = 60_000;

  private final NumberDirective intervalSeconds;
  private final Runnable check;
  private final Runnable checkDates;
  private long lastCheckMillis;
  private long lastDatesMillis;
  private @Nullable Thread checking;

  CertificateWatch(NumberDirective intervalSeconds, Runnable check, Runnable checkDates) {
    this.intervalSeconds = intervalSeconds;
    this.check = check;
    this.checkDates = checkDates;
  }

  @Override
  public void tick(long nowMillis) {
    if (nowMillis - lastDatesMillis >= DATES_INTERVAL_MILLIS) {
      lastDatesMillis = nowMillis;
      checkDates.run();
    }
    long interval = intervalSeconds.value() * 1000;
    boolean isDue = interval > 0 && nowMillis - lastCheckMillis >= interval;
    if (isDue && (checking == null || !checking.isAlive())) {
      lastCheckMillis = nowMillis;
      checking = Thread.ofPlatform().daemon().name("millrace-certificates").start(check);
    }
  }
}
