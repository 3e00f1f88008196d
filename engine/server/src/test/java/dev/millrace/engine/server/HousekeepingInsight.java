package dev.millrace.engine.server;

import static dev.millrace.engine.server.Insight.get;
import static dev.millrace.engine.server.Insight.set;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.ExpirySearch;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.EntryInsight;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.value.hash.FieldInsight;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Lets a simulation observe active expiry and the timeout of idle clients. Like {@link Insight}, it
 * works by reflection. Create it before the server starts, and then call it on the executor only.
 */
public final class HousekeepingInsight {

  /** A larger database is believed if it says that it has no TTLs, to save time. */
  private static final int KEYS_ALWAYS_READ = 1000;

  private final Subsystems subsystems;
  private final Core core;
  private final Housekeeping housekeeping;
  private final ExpirySearch expiry;

  public HousekeepingInsight(Server server) {
    subsystems = get(server, "subsystems", Subsystems.class);
    core = subsystems.core();
    Object ticks = get(get(server, "executor", Object.class), "ticks", Object.class);
    housekeeping = find(jobs(ticks, "periodics"), Housekeeping.class);
    expiry = find(jobs(housekeeping, "atEachTick"), ExpirySearch.class);
  }

  private static List<Periodic> jobs(Object owner, String name) {
    List<?> jobs = get(owner, name, List.class);
    return jobs.stream().map(Periodic.class::cast).toList();
  }

  private static <T> T find(List<Periodic> jobs, Class<T> type) {
    return jobs.stream().filter(type::isInstance).map(type::cast).findFirst().orElseThrow();
  }

  /** Registers a listener for each connection that {@code timeout} closes. */
  public void onIdleTimeout(Consumer<Connection> listener) {
    List<Periodic> jobs = new ArrayList<>(jobs(housekeeping, "onceASecond"));
    Periodic idle = find(jobs, subsystems.limits().idleClients().getClass());
    jobs.set(
        jobs.indexOf(idle),
        nowMillis -> {
          List<Connection> open =
              core.clients().all().stream()
                  .map(Client::connection)
                  .filter(Objects::nonNull)
                  .filter(connection -> !connection.isClosing() && !connection.isInputOverLimit())
                  .toList();
          idle.tick(nowMillis);
          open.stream().filter(Connection::isClosing).forEach(listener);
        });
    set(housekeeping, "onceASecond", jobs);
  }

  /** Whether this is a master that nothing keeps from deleting what has expired. */
  public boolean mustExpire() {
    return !subsystems.following().role().master().isSet()
        && !core.loading().isBlocking()
        && !core.clients().pauses().isPaused(core.clock().getAsLong())
        && !get(housekeeping, "paused", Boolean.class)
        && get(expiry, "enabled", Boolean.class)
        && get(expiry, "streamHasRoom", BooleanSupplier.class).getAsBoolean();
  }

  /**
   * Describes each key and hash field that is stored although its time has passed. It reads the
   * entries themselves, not the indexes on which active expiry relies.
   *
   * @return how many keys and fields have a TTL
   */
  public long findExpired(long nowMillis, Consumer<String> found) {
    Keyspace keyspace = core.dataset().keyspace;
    long[] withTtl = {0};
    for (int index = 0; index < keyspace.databases(); index++) {
      Database database = keyspace.database(index);
      if (database.hasExpiries() || database.size() <= KEYS_ALWAYS_READ) {
        EntryInsight.forEach(
            database, entry -> withTtl[0] += examine(database, entry, nowMillis, found));
      }
    }
    return withTtl[0];
  }

  private long examine(Database database, long entry, long nowMillis, Consumer<String> found) {
    boolean hasFields = Entry.type(entry) == Entry.HASH && Entry.hasExpiringFields(entry);
    // The master from which a slot is being imported expires the copies of its keys.
    if (!(hasFields || Entry.hasExpiry(entry)) || database.isCopy(entry)) {
      return 0;
    }
    if (Entry.hasExpiry(entry) && Entry.expireAt(entry) < nowMillis) {
      found.accept(describe(database, entry, Entry.expireAt(entry)));
    }
    long[] fields =
        hasFields ? FieldInsight.expiryTimes(core.dataset().keyspace, entry) : new long[0];
    for (long atMillis : fields) {
      if (atMillis < nowMillis) {
        found.accept("a field of " + describe(database, entry, atMillis));
      }
    }
    return fields.length + (Entry.hasExpiry(entry) ? 1L : 0L);
  }

  private static String describe(Database database, long entry, long atMillis) {
    String key = new String(Entry.key(entry), StandardCharsets.ISO_8859_1);
    return "key " + database.index() + "/" + key + ", which expired at " + atMillis;
  }
}
