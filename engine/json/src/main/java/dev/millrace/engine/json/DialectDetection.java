package dev.millrace.engine.json;

import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.value.SourceFact;
import dev.millrace.engine.value.StockSource;
import org.jspecify.annotations.Nullable;

/** Detects which JSON module a Redis or Valkey server runs. */
final class DialectDetection implements SourceFact {
  private static final long REDISJSON_8 = 80000;

  /** The module version number of the first RedisJSON 8.6 prerelease. */
  private static final long REDISJSON_8_6 = 80580;

  @Override
  public String auxField() {
    return JsonDialect.AUX;
  }

  @Override
  public String infoField() {
    return "json_source_dialect";
  }

  @Override
  public @Nullable String of(StockSource source) {
    if (source.moduleVersion("json") >= 0) {
      return JsonDialect.VALKEY.fact();
    }
    long version = source.moduleVersion("ReJSON");
    if (version >= REDISJSON_8) {
      return (version < REDISJSON_8_6 ? JsonDialect.REDIS_8_0 : JsonDialect.REDIS).fact();
    }
    if (version >= 0) {
      return JsonDialect.REDIS_STACK.fact();
    }
    String configured = source.ownSetting(JsonDialect.DIRECTIVE);
    return switch (configured) {
      case "", "unknown" -> null;
      case "millrace" -> JsonDialect.MILLRACE.fact();
      default -> configured;
    };
  }

  /**
   * A master without a JSON module may load one later. Redis can load only RedisJSON, whose dialect
   * is nearly Millrace's. Valkey can load RedisJSON or valkey-json.
   */
  @Override
  public String assumed(StockSource source) {
    return (source.server().equals("redis") ? JsonDialect.MILLRACE : JsonDialect.UNKNOWN).fact();
  }
}
