package dev.millrace.engine.sentinel.watch;

import org.jspecify.annotations.Nullable;

/** The intervals and timeouts that SENTINEL DEBUG shows and sets. */
enum Period {
  INFO("info-period", 10_000),
  PING("ping-period", 1_000),
  ASK("ask-period", 1_000),
  PUBLISH("publish-period", 2_000),
  DEFAULT_DOWN_AFTER("default-down-after", 30_000),
  DEFAULT_FAILOVER_TIMEOUT("default-failover-timeout", 180_000),
  TILT_TRIGGER("tilt-trigger", 2_000),
  TILT("tilt-period", 30_000),
  RECONFIGURATION("slave-reconf-timeout", 10_000),
  RECONNECT("min-link-reconnect-period", 15_000),
  ELECTION("election-timeout", 10_000),
  SCRIPT_RUN("script-max-runtime", 60_000),
  SCRIPT_RETRY("script-retry-delay", 30_000);

  private final String label;
  private final long defaultMillis;

  Period(String label, long defaultMillis) {
    this.label = label;
    this.defaultMillis = defaultMillis;
  }

  /** The period with this name, or null. */
  static @Nullable Period named(String label) {
    for (Period period : values()) {
      if (period.label.equalsIgnoreCase(label)) {
        return period;
      }
    }
    return null;
  }

  String label() {
    return label;
  }

  /** The default, in milliseconds. */
  long defaultMillis() {
    return defaultMillis;
  }
}
