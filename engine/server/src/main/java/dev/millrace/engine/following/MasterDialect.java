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
 * Finds the JSON dialect of a stock master. A base names the dialect of the stream after it, so a
 * change of dialect needs a full sync. The bases of a Millrace master name it already.
 *
 * <p>Runs on: the link's thread.
 */
public final class MasterDialect {

  private static final Logger LOG = LoggerFactory.getLogger(MasterDialect.class);
  private static final long REDISJSON_8 = 80000;

  /** The first prerelease of 8.6. */
  private static final long REDISJSON_8_6 = 80580;

  private final Supplier<JsonDialect> configured;
  private final Supplier<JsonDialect> ofDataset;

  /** {@code configured} applies if the master names no JSON module. */
  MasterDialect(Supplier<JsonDialect> configured, Supplier<JsonDialect> ofDataset) {
    this.configured = configured;
    this.ofDataset = ofDataset;
  }

  /** The dialect in which to apply the stream of a server that gave this reply to HELLO. */
  public static JsonDialect ofStream(Reply hello, JsonDialect configured) {
    JsonDialect dialect = named(hello, configured);
    // Valkey may load either module later, and Redis only RedisJSON.
    return dialect == JsonDialect.UNKNOWN && isText(field(hello, "server"), "redis")
        ? JsonDialect.MILLRACE
        : dialect;
  }

  /** Returns what the base of a full sync is to name, and makes the link ask for one if needed. */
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

  /** Whether this master has a known dialect, which the dataset's must be compared with. */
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
