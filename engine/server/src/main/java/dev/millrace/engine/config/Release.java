package dev.millrace.engine.config;

/** Which release this is, and which one of Redis it behaves as. */
public final class Release {
  /** The Redis release whose file formats this server writes; clients see {@link RedisVersion}. */
  public static final String REDIS = "7.0.15";

  /** This server's own. */
  public static final String MILLRACE = "0.1.0";

  public static final String PRODUCT = "Millrace " + MILLRACE;

  private Release() {}
}
