package dev.millrace.engine.config;

/**
 * The values of {@code redis-version}: the Redis release that the server reports to clients.
 *
 * <p>With 7.0, the server replies exactly like Redis 7.0.15. Any later value enables all the newer
 * commands and reply formats. The later values differ from each other only in the version number
 * that is reported.
 */
public enum RedisVersion implements ChoiceDirective.CustomSpelling {
  V7_0(7, 0, 15),
  V7_2(7, 2, 0),
  V7_4(7, 4, 0),
  V8_0(8, 0, 0),
  V8_2(8, 2, 0),
  V8_4(8, 4, 0),
  V8_6(8, 6, 0),
  V8_8(8, 8, 0);

  /**
   * The default is the newest Redis version whose commands Millrace fully implements. Redis 8.0
   * added vector sets, which Millrace lacks.
   */
  public static final RedisVersion DEFAULT = V7_4;

  private final int major;
  private final int minor;
  private final int patch;

  RedisVersion(int major, int minor, int patch) {
    this.major = major;
    this.minor = minor;
    this.patch = patch;
  }

  /** Whether replies are those of Redis 7.0, byte for byte. */
  public boolean isRedis70() {
    return this == V7_0;
  }

  @Override
  public String word() {
    return major + "." + minor;
  }

  /** The version as HELLO and INFO report it, such as {@code 7.4.0}. */
  public String text() {
    return word() + "." + patch;
  }

  /** The version as scripts see it in {@code redis.REDIS_VERSION_NUM}. */
  public int number() {
    return major << 16 | minor << 8 | patch;
  }
}
