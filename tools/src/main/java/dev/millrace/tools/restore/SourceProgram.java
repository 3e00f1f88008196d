package dev.millrace.tools.restore;

import dev.millrace.engine.keyspace.SkippedData;
import java.io.IOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The stock server that can load a base and the stream after it, as told by the base's aux fields.
 *
 * @param executable the name of its program
 * @param requirement its name and minimum version, for a message
 */
record SourceProgram(String executable, String requirement) {
  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.\\d+");
  private static final int REDIS_MAJOR_MIN = 7;

  /** Whether Millrace wrote the base. It also stores a stock master's RDB as it came. */
  static boolean isMillrace(Map<String, String> aux) {
    return aux.isEmpty() || aux.containsKey("millrace-nonce") || "1".equals(aux.get("aof-base"));
  }

  /** Throws if no stock server would get the source's data from this base. */
  static SourceProgram of(Map<String, String> aux) throws IOException {
    SkippedData skipped = new SkippedData();
    aux.forEach(skipped::restore);
    if (skipped.hasUnsupportedTypes()) {
      throw new IOException(
          "the base is from a Millrace server that had skipped data ("
              + String.join("; ", skipped.lines())
              + "). Restore from a backup of its master");
    }
    if (isMillrace(aux)) {
      return new SourceProgram(
          "redis-server",
          "Redis 7.0 or later, in a version that has all the commands and types that clients used");
    }
    Matcher valkey = VERSION.matcher(aux.getOrDefault("valkey-ver", ""));
    if (valkey.lookingAt()) {
      return new SourceProgram("valkey-server", "Valkey " + valkey.group() + " or later");
    }
    Matcher redis = VERSION.matcher(aux.getOrDefault("redis-ver", "7.0"));
    if (!redis.lookingAt() || Integer.parseInt(redis.group(1)) < REDIS_MAJOR_MIN) {
      throw new IOException(
          "the source was Redis "
              + aux.get("redis-ver")
              + ", whose stream has relative TTLs that Redis would start again. --for-redis needs"
              + " Valkey, or Redis 7.0 or later: restore without it");
    }
    return new SourceProgram("redis-server", "Redis " + redis.group() + " or later");
  }

  /** The name of its command-line client. */
  String cli() {
    return executable.replace("-server", "-cli");
  }

  boolean isValkey() {
    return executable.startsWith("valkey");
  }
}
