package dev.millrace.engine.following.history;

import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.pipeline.Periodic;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a connected replica that has fallen far behind reconnect for its master's base. It gives up
 * its link only if the master would send one, and if that fits beside its dataset: a write peak
 * must not empty all replicas at once.
 *
 * <p>Owned by: executor thread. The master is asked on a thread of its own.
 */
public final class LagReturn implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(LagReturn.class);
  private static final long ASK_AGAIN_MILLIS = 3000;

  /** It asks once it lags by so many of its own bases, and of a base's least savings. */
  private static final int LAG_FACTOR = 4;

  private final BaseFirstObstacles server;
  private final BaseFirst baseFirst;
  private final CurrentLink link;
  private final MasterLinkSettings settings;
  private final ReplicationCounters counters;
  private final LongPredicate hasMemoryFor;
  private final Executor executor;
  private final Cooldown sinceAnswer = new Cooldown(ASK_AGAIN_MILLIS);
  private boolean isAsking;

  /** {@code hasMemoryFor} says whether a dataset of that size fits beside the live one. */
  public LagReturn(
      BaseFirstObstacles server,
      BaseFirst baseFirst,
      CurrentLink link,
      MasterLinkSettings settings,
      ReplicationCounters counters,
      LongPredicate hasMemoryFor,
      Executor executor) {
    this.server = server;
    this.baseFirst = baseFirst;
    this.link = link;
    this.settings = settings;
    this.counters = counters;
    this.hasMemoryFor = hasMemoryFor;
    this.executor = executor;
  }

  @Override
  public void tick(long nowMillis) {
    MasterLink open = link.get();
    if (open == null || isAsking || !sinceAnswer.isOver(nowMillis) || !isDue(open)) {
      return;
    }
    isAsking = true;
    ReplicaOf master = server.config().replication.replicaof.value();
    String terms = baseFirst.terms().text();
    long offset = server.storage().store().stream().offset();
    environment()
        .newThread(
            "base-query",
            () -> {
              long datasetBytes = ask(master, terms, offset);
              executor.execute(() -> answered(open, datasetBytes));
            })
        .start();
  }

  private Environment environment() {
    return settings.machine().environment();
  }

  private boolean isDue(MasterLink open) {
    DataAge age = server.condition().age();
    ReplicationSettings directives = server.config().replication;
    long baseBytes = server.storage().store().aof().baseBytes();
    return age.lagBytes() >= LAG_FACTOR * Math.max(environment().baseFirstSavingMin(), baseBytes)
        && age.lagMillis() >= CatchUp.CAUGHT_UP_MILLIS
        && open.isConnected()
        // Otherwise its clients would get errors until the base is loaded.
        && directives.replDisklessLoad.value() == DisklessLoad.SWAPDB
        && directives.replicaServeStaleData.value()
        && baseFirst.mayLeaveLink();
  }

  /** Returns the memory that the master's dataset takes; -1 unless its base would come first. */
  private long ask(ReplicaOf master, String terms, long offset) {
    try (MasterConnection connection = MasterConnection.forFetching(master, settings, counters)) {
      connection.authenticate(settings.user(), settings.password());
      String reply =
          connection.request(
              "REPLCONF",
              BaseFirstTerms.OPTION,
              terms,
              BaseFirstTerms.QUERY_OPTION,
              Long.toString(offset));
      return reply.matches("\\+\\d{1,18}") ? Long.parseLong(reply.substring(1)) : -1;
    } catch (IOException | RuntimeException e) {
      LOG.debug("Asking the master for its base: {}", e.toString());
      return -1;
    }
  }

  private void answered(MasterLink from, long datasetBytes) {
    isAsking = false;
    sinceAnswer.start(environment().monotonicMillis());
    if (datasetBytes >= 0 && link.is(from) && isDue(from) && hasMemoryFor.test(datasetBytes)) {
      LOG.info(
          "This replica lags by {}, and reconnects to take the master's base first",
          InfoWriter.human(server.condition().age().lagBytes()));
      baseFirst.leftLink();
      from.reconnect();
    }
  }
}
