package dev.millrace.engine.following;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.following.link.MasterConnection;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.JsonDialect;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects which JSON module a Redis or Valkey master runs. The modules differ in behaviour, and
 * each variant is called a JSON dialect.
 *
 * <p>The replica records the dialect in its base snapshot, and uses it for all commands after that
 * snapshot. Changing the dialect therefore requires a full sync. A Millrace master needs no
 * detection, because its snapshots already record the dialect.
 *
 * <p>Runs on: the master link thread.
 */
public final class MasterDialect {

  private static final Logger LOG = LoggerFactory.getLogger(MasterDialect.class);
  private static final long REDISJSON_8 = 80000;

  /** The module version number of the first RedisJSON 8.6 prerelease. */
  private static final long REDISJSON_8_6 = 80580;

  private final Supplier<JsonDialect> configured;
  private final Supplier<JsonDialect> datasetDialect;

  /**
   * Creates the detector.
   *
   * @param configured the dialect to assume if the master reports no JSON module
   */
  MasterDialect(Supplier<JsonDialect> configured, Supplier<JsonDialect> datasetDialect) {
    this.configured = configured;
    this.datasetDialect = datasetDialect;
  }

  /** Determines from a master's HELLO reply which JSON dialect its replication stream uses. */
  public static JsonDialect ofStream(Reply hello, JsonDialect configured) {
    JsonDialect dialect = detect(hello, configured);
    // A master without a JSON module may load one later. Redis can load only RedisJSON, so use the
    // MILLRACE dialect, which is nearly the same. Valkey can load RedisJSON or valkey-json, so its
    // dialect stays unknown.
    return dialect == JsonDialect.UNKNOWN && isText(field(hello, "server"), "redis")
        ? JsonDialect.MILLRACE
        : dialect;
  }

  /**
   * Asks the master for its JSON dialect, and returns the dialect to record in the RDB of a full
   * sync. If the master's dialect is known and our dataset uses a different one, this method also
   * forces a full sync.
   */
  JsonDialect beforePsync(MasterLink link, MasterConnection connection) throws IOException {
    Reply hello = connection.requestHello();
    JsonDialect dialect = detect(hello, configured.get());
    if (dialect != JsonDialect.UNKNOWN && dialect != datasetDialect.get()) {
      LOG.info(
          "The master's JSON dialect is {}, which needs a full sync to take effect",
          dialect.configName());
      link.requireFullSync();
    }
    return ofStream(hello, configured.get());
  }

  /**
   * Whether we know which JSON module the master runs, from its HELLO reply or from our
   * configuration. This method does not check whether our dataset uses that module's dialect.
   */
  boolean isForeign(MasterConnection connection) throws IOException {
    return detect(connection.requestHello(), configured.get()) != JsonDialect.UNKNOWN;
  }

  private static JsonDialect detect(Reply hello, JsonDialect fallback) {
    for (Reply module : items(field(hello, "modules"))) {
      if (isText(field(module, "name"), "json")) {
        return JsonDialect.VALKEY;
      }
      if (isText(field(module, "name"), "ReJSON")
          && field(module, "ver") instanceof Reply.Number version) {
        if (version.value() < REDISJSON_8) {
          return JsonDialect.REDIS_STACK;
        }
        return version.value() < REDISJSON_8_6 ? JsonDialect.REDIS_8_0 : JsonDialect.REDIS;
      }
    }
    return fallback;
  }

  private static @Nullable Reply field(Reply map, String name) {
    List<Reply> items = items(map);
    for (int i = 0; i + 1 < items.size(); i += 2) {
      if (isText(items.get(i), name)) {
        return items.get(i + 1);
      }
    }
    return null;
  }

  private static List<Reply> items(@Nullable Reply reply) {
    return reply instanceof Reply.Items items ? items.all() : List.of();
  }

  private static boolean isText(@Nullable Reply reply, String wanted) {
    return reply instanceof Reply.Text text && text.text().equals(wanted);
  }
}
