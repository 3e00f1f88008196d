package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.MasterData.Finding;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.vetting.StreamTail;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.promotion.LostDataRule;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Start;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Stops a cluster replica from syncing in two cases: a different node now has the master's address,
 * or the master restarted with older data or no data. A check is skipped if the master's ACL denies
 * the command it needs.
 *
 * <p>Runs on: the master-link thread.
 */
record MasterGuard(Cluster cluster, PluginContext server) implements MasterCheck {
  private static final int INFO_BYTES_MAX = 1 << 20;
  private static final Pattern KEYS = Pattern.compile("db0:keys=(\\d{1,18})");

  /** What this replica holds. Its dataset counts only the keys in the master's slots. */
  record LocalData(String masterId, boolean hasSlots, Dataset dataset, StreamTail tail) {
    /** Applies the {@link LostDataRule}. */
    Finding compare(MasterHistory master, MasterInfo info) {
      if (master.isReplica()) {
        return Finding.INCONCLUSIVE;
      }
      boolean isUnused = master.offset() == 0 && master.history().earlier().isEmpty();
      boolean isBlank = info.isMillrace && info.keys == 0 && isUnused;
      Dataset theirs = master.dataset(info.keys);
      // A cluster can wait for the operator, so no election discards what its own clients wrote.
      boolean hasNewWrites =
          LostDataRule.sharedOffset(theirs, dataset) >= 0 && !info.start.isUnchanged();
      return switch (LostDataRule.judge(theirs, info.start, dataset, tail::hasWritesAfter)) {
        case INTACT -> Finding.INTACT;
        case BEHIND -> Finding.BEHIND;
        case DIVERGED -> Finding.DIVERGED;
        case FOREIGN -> isBlank ? Finding.BLANK : hasNewWrites ? Finding.DIVERGED : Finding.FOREIGN;
        case INCONCLUSIVE -> Finding.INCONCLUSIVE;
      };
    }
  }

  /** What the master's INFO says about its dataset. */
  record MasterInfo(long keys, boolean isMillrace, Start start, boolean isLoading) {
    static MasterInfo parse(String info) {
      Matcher keys = KEYS.matcher(info);
      return new MasterInfo(
          keys.find() ? Long.parseLong(keys.group(1)) : 0,
          info.contains("\nmillrace_version:"),
          // The cluster bus does not show whether the previous process was a stock server.
          Start.of(info, /* keepsIds= */ false),
          info.contains("\nloading:1"));
    }
  }

  @Override
  public boolean areKeysOfAnotherMaster() {
    return local().map(local -> local.dataset.keys() == 0).orElse(false);
  }

  @Override
  public void verify(MasterConnection master) throws IOException {
    ExecutorCalls executor = new ExecutorCalls(server.executor());
    try {
      LocalData local = executor.call(this::local).orElse(null);
      if (local == null) {
        return;
      }
      requireIdentity(master, local.masterId);
      if (!executor.call(this::isMasterConfirmed)) {
        throw new IOException(
            "on the cluster bus, another node has the address of the master "
                + local.masterId
                + ", or it claims to be a replica");
      }
      Finding found = local.hasSlots ? compare(master, local, executor) : Finding.INCONCLUSIVE;
      if (executor.call(() -> cluster.masterData().checked(local.masterId, found))) {
        throw new IOException(
            "the master "
                + executor.call(cluster.masterData()::describeFinding)
                + "; this replica keeps its "
                + local.dataset.keys()
                + " keys. CLUSTER FAILOVER FORCE promotes it, CLUSTER REPLICATE "
                + local.masterId
                + " discards them");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while verifying the master");
    }
  }

  private boolean isMasterConfirmed() {
    Node master = cluster.nodes().self().master();
    return master != null && master.hasAddress() && !cluster.masterData().isMasterInDoubt();
  }

  private Optional<LocalData> local() {
    Node master = cluster.nodes().self().master();
    if (master == null) {
      return Optional.empty();
    }
    long keys =
        IntStream.range(0, SlotTable.SLOTS)
            .filter(slot -> cluster.slots().owner(slot) == master)
            .mapToLong(slot -> server.keyspace().slots().keys(slot))
            .sum();
    ReplicaLinks own = server.replication();
    return Optional.of(
        new LocalData(
            master.id(),
            master.hasSlots(),
            new Dataset(own.history(), own.offset(), keys),
            new StreamTail(own.writesEnd(), own.segments())));
  }

  private static void requireIdentity(MasterConnection master, String expected) throws IOException {
    String reply = master.request("CLUSTER", "MYID");
    if (reply.startsWith("-NOPERM") || reply.startsWith("-ERR unknown")) {
      return;
    }
    String found = reply.startsWith("$") ? master.line() : reply;
    if (!found.equals(expected)) {
      throw new IOException(
          "the server at this address is not the master "
              + expected
              + ": CLUSTER MYID returned "
              + found);
    }
  }

  private Finding compare(MasterConnection master, LocalData local, ExecutorCalls executor)
      throws IOException, InterruptedException {
    String text = master.requestText(INFO_BYTES_MAX, "INFO");
    MasterInfo info = text == null ? null : MasterInfo.parse(text);
    if (info != null && info.isLoading()) {
      throw new IOException("the master is loading its dataset");
    }
    MasterHistory history = MasterHistory.query(master);
    if (history == null || info == null) {
      return Finding.INCONCLUSIVE;
    }
    if (LostDataRule.sharedOffset(history.dataset(info.keys), local.dataset) <= 0
        && local.dataset.keys() > 0
        && executor.call(cluster.masterData()::mayHaveLeftShard)) {
      throw new IOException(
          "the master has an unrelated history, and has not claimed the slots of this replica's keys on the cluster bus; see cluster_fault in CLUSTER INFO");
    }
    return local.compare(history, info);
  }
}
