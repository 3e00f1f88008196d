package dev.millrace.engine.core;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import java.util.concurrent.TimeUnit;

/** Implements {@code key-load-delay}, a sleep after each loaded key. */
public final class KeyLoadDelay {
  private KeyLoadDelay() {}

  /**
   * Sleeps on the loading thread if a delay is configured.
   *
   * @return whether a delay is configured
   */
  public static boolean pause(Environment environment, Config config) {
    long micros = config.persistence.keyLoadDelay.value();
    if (micros <= 0) {
      return false;
    }
    try {
      environment.sleep(TimeUnit.MICROSECONDS.toNanos(micros));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return true;
  }
}
