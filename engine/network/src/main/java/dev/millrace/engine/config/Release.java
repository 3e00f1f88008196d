package dev.millrace.engine.config;

/** The Millrace version, and the Redis release whose file formats it writes. */
public final class Release {
  /**
   * The Redis release whose file formats this server writes. The version reported to clients is a
   * separate setting, {@link RedisVersion}.
   */
  public static final String REDIS = "7.0.15";

  /**
   * Millrace's version. {@code VersionTest} checks that the build and the manual use the same
   * version.
   */
  public static final String MILLRACE = "0.11.0";

  public static final String PRODUCT = "Millrace " + MILLRACE;

  /** What a peer that is too old is told. */
  public static final String UPGRADE_ADVICE =
      "upgrade an older release one release at a time, or stop the whole deployment for the upgrade";

  private Release() {}
}
