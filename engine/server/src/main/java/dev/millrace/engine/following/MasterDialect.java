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
 * Detects the JSON dialect of a Redis or Valkey master, that is, which JSON module it runs. The
 * dialect is recorded in the base snapshot and applies to all commands after it, so changing it
 * requires a full sync. A Millrace master needs no detection, because its snapshots already record
 * the dialect.
 *
 * <p>Runs on: the master link thread.
 */
public final class MasterDialect {

  private static final Logger LOG = LoggerFactory.getLogger(MasterDialect.class);
  private static final long REDISJSON_8 = 80000;

  /** The module version number of the first RedisJSON 8.6 prerelease. */
  private static final long REDISJSON_8_6 = 80580;

  private final Supplier<JsonDialect> configured;
  private final Supplier<JsonDialect> ofDataset;

  /**
   * Creates the detector.
   *
   * @param configured the dialect to assume if the master reports no JSON module
   */
  MasterDialect(Supplier<JsonDialect> configured, Supplier<JsonDialect> ofDataset) {
    this.configured = configured;
    this.ofDataset = ofDataset;
  }

  /** Determines from a master's HELLO reply which JSON dialect its replication stream uses. */
  public static JsonDialect ofStream(Reply hello, JsonDialect configured) {
    JsonDialect dialect = named(hello, configured);
    // The master may load a JSON module later. On Redis that can only be RedisJSON; on Valkey it
    // could also be valkey-json.
    return dialect == JsonDialect.UNKNOWN && isText(field(hello, "server"), "redis")
        ? JsonDialect.MILLRACE
        : dialect;
  }

  /**
   * Returns the JSON dialect to record in the RDB of a full sync. Forces a full sync if the
   * master's known dialect differs from the dataset's.
   */
  JsonDialect beforePsync(MasterLink link, MasterConnection open) throws IOException {
    Reply hello = open.askForHello();
    JsonDialect dialect = named(hello, configured.get());
    if (dialect != JsonDialect.UNKNOWN && dialect != ofDataset.get()) {
      LOG.info(
          "The master's JSON dialect is {}, which needs a full sync to take effect",
          dialect.word());
      link.requireFullSync();
    }
    return ofStream(hello, configured.get());
  }

  /**
   * Whether the master's JSON dialect is known, and must therefore be checked against the dataset's
   * dialect.
   */
  boolean isForeign(MasterConnection open) throws IOException {
    return named(open.askForHello(), configured.get()) != JsonDialect.UNKNOWN;
  }

  private static JsonDialect named(Reply hello, JsonDialect otherwise) {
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
    return otherwise;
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
