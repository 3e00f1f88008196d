package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.changes.Gap.AwaitedException;
import dev.millrace.engine.changes.Snapshots.NotReadyException;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.plugin.OwnDataset;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.value.stream.StreamType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Presents the writes in the AOF as a Redis Stream, for change data capture. An instance serves one
 * AOF and one replication history.
 *
 * <p>The Redis Stream lives in a private dataset. Its consumer groups are always in memory, but its
 * entries are loaded from the AOF on demand.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class ChangeStream implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeStream.class);

  /**
   * Computing a consumer group's lag requires reading the AOF. So XINFO GROUPS reports the lag as
   * unknown if the group is more than this many bytes behind.
   */
  private static final long COUNTED_BYTES_MAX = 4 << 20;

  private final SegmentedLog log;
  private final HistoryTags tags;
  private final OwnDataset dataset;
  private final ChangeTimes times;
  private final Region key;
  private final byte[] name;
  private final long hash;
  private final Layout layout;
  private final ChangeLog probe;
  private final Groups groups;
  private final QuietRanges quiet;
  private final Snapshots snapshots;
  private final Gap gap;
  private @Nullable Preparation latest;

  // As of the last call of followFetch.
  private long heldFrom;
  private long fetchedUpTo;

  /** The first offset from which a consumer group has yet to read or acknowledge changes. */
  record Need(String group, long offset) {}

  /** Creates the change stream of an AOF. Clients read it under the key {@code name}. */
  ChangeStream(PluginContext server, SegmentedLog log, Gap gap, byte[] name) throws IOException {
    this.log = log;
    this.gap = gap;
    this.name = name;
    tags = new HistoryTags(log.history());
    times = new ChangeTimes(log, server.machine().environment());
    dataset = server.datasets().get();
    key = new Region(name.length);
    Memory.put(key.address(), name, 0, name.length);
    hash = dataset.keyspace().hash(key.address(), name.length);
    StreamType type = dataset.types().streams();
    long _ = type.create(database(), key.address(), name.length, hash);
    ChangeLog changes = new ChangeLog(log, dataset.commands());
    probe = new ChangeLog(changes);
    layout =
        new Layout(
            log,
            server.config().cluster.enabled.value(),
            server.replication()::capAtCommit,
            changes,
            times,
            type,
            this::stream);
    groups = new Groups(type.groups(), this::stream);
    quiet = new QuietRanges(log, probe, gap);
    snapshots = new Snapshots(server, log, gap);
  }

  private Database database() {
    return dataset.keyspace().database(0);
  }

  /**
   * Looks up the Redis Stream's address. It cannot be cached, because restoring consumer groups
   * moves the stream.
   */
  private long stream() {
    return StreamType.of(database().findQuietly(key.address(), name.length, hash));
  }

  SegmentedLog log() {
    return log;
  }

  HistoryTags tags() {
    return tags;
  }

  boolean hasGroups() {
    return !groups.isEmpty();
  }

  /** The offset up to which changes are visible to consumers. Any thread. */
  long end() {
    return layout.end();
  }

  /** The offset up to which the AOF was last read. */
  long readTo() {
    return layout.readTo();
  }

  /** See {@link ChangeTimes#record}. */
  void recordTime() {
    times.record();
  }

  StreamState state() {
    layout.clear();
    byte[] reply = bytes(dataset.execute(2, List.of(StreamArguments.bytes("DUMP"), name)));
    int begin = StreamArguments.text(reply).indexOf('\n') + 1;
    byte[] dump = Arrays.copyOfRange(reply, begin, reply.length - 2);
    return new StreamState(history(), snapshots.origin(), quiet.all(), dump);
  }

  /** Not an unused ID of this server's own, which a replica drops once its link is up. */
  private String history() {
    return tags.history().psyncId(log.writtenOffset()).toString();
  }

  /** What the last command, a read of a group or a claim, has changed; null if nothing. */
  @Nullable Delivery latestDelivery() {
    return latest == null ? null : latest.delivery(history());
  }

  /**
   * Returns a hash that reveals when the {@link StreamState} has changed and must be saved again.
   * The hash does not cover the consumer groups.
   */
  int positionsHash() {
    return 31 * quiet.all().hashCode() + snapshots.origin().name().hashCode();
  }

  /**
   * Returns the offset at which this AOF stopped using the given replication ID. Returns {@code
   * Long.MAX_VALUE} for the current ID, and -1 for an unknown ID.
   */
  long validUpTo(String id) {
    ReplicationHistory history = tags.history();
    if (history.id().toString().equals(id)) {
      return Long.MAX_VALUE;
    }
    return history.earlier().stream()
        .filter(each -> each.id().toString().equals(id))
        .mapToLong(ReplicationHistory.Earlier::validUpTo)
        .findAny()
        .orElse(-1);
  }

  /**
   * Restores the consumer groups from a state that this server saved itself, rather than received
   * from a master.
   *
   * @param updates the deliveries and XACK commands that followed
   */
  void restore(StreamState state, List<List<byte[]>> updates) throws IOException {
    load(state);
    String history = state.history();
    for (List<byte[]> update : updates) {
      if (Delivery.isOne(update)) {
        Delivery delivery = Delivery.decode(update);
        groups.repeat(delivery);
        history = delivery.history();
      } else {
        replay(update);
      }
    }
    adoptOwn(state, Math.min(validUpTo(history), log.writtenOffset()));
  }

  /** Takes over the consumer groups after the AOF or the replication history has changed. */
  void succeed(ChangeStream former) throws IOException {
    StreamState state = former.state();
    // A replica drops an ID of its own when it continues its master's stream.
    DivergencePoint shared =
        DivergencePoint.of(
            former.tags.history(), Long.MAX_VALUE, tags.history(), log.writtenOffset());
    if (validUpTo(state.history()) < 0 && shared != null && shared.offset() >= log.oldestOffset()) {
      load(state);
      adoptOwn(state, shared.offset());
    } else {
      restore(state, List.of());
    }
  }

  private void adoptOwn(StreamState state, long valid) {
    adopt(state, valid);
    if (valid >= 0) {
      snapshots.origin(state.origin());
    }
  }

  /**
   * Replaces the local consumer group state with the master's. That state may refer to offsets that
   * the local AOF has not reached yet.
   */
  void restoreFromMaster(StreamState state) throws IOException {
    load(state);
    adopt(state, validUpTo(state.history()));
  }

  private void load(StreamState state) throws IOException {
    layout.clear();
    List<byte[]> command =
        List.of(
            StreamArguments.bytes("RESTORE"),
            name,
            StreamArguments.bytes(0),
            state.groups(),
            StreamArguments.bytes("REPLACE"));
    String reply = StreamArguments.text(bytes(dataset.execute(2, command))).strip();
    if (reply.startsWith("-")) {
      throw new IOException(reply.substring(1));
    }
  }

  /**
   * Makes the loaded groups forget what lies beyond the offset up to which their history is valid.
   */
  private void adopt(StreamState state, long valid) {
    quiet.addAll(state.quiet(), valid);
    if (valid < 0 && groups.rewind(0, ChangeId.BEGINNING)) {
      LOG.warn(
          "The replication history has changed: the change stream's consumer groups of"
              + " history {} restart from the beginning",
          state.history());
    } else if (valid >= 0
        && valid != Long.MAX_VALUE
        && groups.rewind(Math.max(2, valid), tags.before(valid))) {
      LOG.warn(
          "Consumer groups had read changes that the AOF has since lost; they continue from"
              + " offset {}",
          valid);
    }
  }

  /** Applies an XACK command from before a restart. */
  private void replay(List<byte[]> command) throws IOException {
    try {
      execute(2, command, tags, 0).discardChain();
    } catch (RefusedException | NotReadyException | AwaitedException e) {
      LOG.warn("Cannot repeat an XACK from before the restart, so its entries stay pending", e);
    }
  }

  private static byte[] bytes(ReplyBuffer reply) {
    byte[] all = reply.chainToArray();
    reply.discardChain();
    return all;
  }

  /**
   * Runs a stream command against the change stream.
   *
   * @param arguments the command's name and arguments, with the ID {@code $} already resolved by
   *     {@link StreamArguments#resolveDollar}
   * @param history the replication history that the command's IDs must belong to
   * @param offset the replication offset when the command arrived
   */
  ReplyBuffer execute(int protocol, List<byte[]> arguments, HistoryTags history, long offset)
      throws IOException, RefusedException, NotReadyException, AwaitedException {
    followFetch();
    boolean isIntact = false;
    try {
      ReplyBuffer reply;
      if (StreamArguments.at(arguments, 0).equals("xinfo")
          && StreamArguments.at(arguments, 1).equals("groups")) {
        reply = describeGroups(protocol);
      } else {
        Preparation.Parts parts = new Preparation.Parts(log, layout, groups, quiet, snapshots, gap);
        long end = Math.max(offset, log.writtenOffset());
        latest = new Preparation(parts, history, end, arguments);
        List<byte[]> command = latest.run();
        // A base may have come first meanwhile.
        gap.await(heldFrom);
        reply = dataset.execute(protocol, command);
      }
      isIntact = true;
      return reply;
    } catch (AwaitedException e) {
      // A waiting request runs again and again, and must not cost other readers their cache.
      isIntact = !gap.contains(heldFrom);
      throw e;
    } catch (IOException e) {
      gap.await(heldFrom);
      throw e;
    } finally {
      if (!isIntact) {
        // Drop the cached entries, because the failure may have left them incomplete.
        layout.clear();
      }
      layout.pause();
    }
  }

  /** Drops what was cached without the changes that have been fetched since. */
  private void followFetch() {
    long start = log.held().start();
    long upTo = gap.fetchedUpTo();
    if (start < heldFrom || upTo > fetchedUpTo) {
      layout.clear();
      probe.forgetSeekPoints();
      times.fetched(upTo);
    }
    heldFrom = start;
    fetchedUpTo = upTo;
  }

  private ReplyBuffer describeGroups(int protocol) throws IOException {
    List<Groups.Progress> all = refresh();
    List<Long> lags = new ArrayList<>();
    long end = log.writtenOffset();
    for (Groups.Progress each : all) {
      long next = quiet.next(position(each.group()));
      if (each.behindBytes() == 0) {
        lags.add(0L);
      } else if (awaitsSnapshot(each.group())
          || next < log.held().start()
          || end - next > COUNTED_BYTES_MAX) {
        lags.add(Groups.UNKNOWN_LAG);
      } else {
        lags.add(probe.count(next, end));
      }
    }
    return dataset.write(protocol, reply -> Groups.describe(all, lags, reply));
  }

  private boolean awaitsSnapshot(Groups.Group group) {
    Snapshot snapshot = snapshots.current();
    boolean empty =
        snapshots.isUnneeded() || (snapshot != null && snapshot.first() == snapshot.end());
    return group.last().isInSnapshot() || (group.last().isBeginning() && !empty);
  }

  /**
   * The replication offset up to which a consumer group has read. The group's next change starts
   * after this offset.
   */
  private long position(Groups.Group group) {
    Snapshot snapshot = snapshots.current();
    boolean fromSnapshot = group.last().offset() == 0 && !snapshots.isUnneeded();
    return fromSnapshot && snapshot != null
        ? Math.max(0, snapshot.offset() - 1)
        : group.last().firstAfter() - 1;
  }

  /**
   * Returns each consumer group's lag in bytes. The lag starts at the group's first unread change,
   * so this method reads the AOF to find that change.
   */
  List<Groups.Progress> refresh() throws IOException {
    followFetch();
    snapshots.inspectOrigin();
    snapshots.deleteIfLowOnSpace();
    List<Groups.Group> all = groups.all();
    NavigableSet<Long> positions = new TreeSet<>();
    all.forEach(group -> positions.add(position(group)));
    quiet.refresh(positions);
    if (all.stream().noneMatch(group -> group.oldest().isInSnapshot())) {
      snapshots.expire();
    }
    return all.stream().map(group -> new Groups.Progress(group, behindBytes(group))).toList();
  }

  private long behindBytes(Groups.Group group) {
    long position = position(group);
    long changes =
        quiet.isCaughtUp(position) ? 0 : Math.max(0, log.writtenOffset() - quiet.next(position));
    if (!awaitsSnapshot(group)) {
      return changes;
    }
    Snapshot snapshot = snapshots.current();
    if (snapshot == null) {
      return changes + log.bases().stream().mapToLong(base -> base.bytes()).findFirst().orElse(0);
    }
    return changes
        + snapshot.end()
        - Math.clamp(group.last().sequence(), snapshot.first(), snapshot.end());
  }

  /** The oldest need of any consumer group that is not lost to this AOF; null if there is none. */
  @Nullable Need oldestNeed() {
    long oldest = Math.max(1, log.oldestOffset());
    return groups.all().stream()
        .flatMap(group ->
            needs(group, oldest)
                .filter(offset -> offset >= oldest)
                .mapToObj(offset -> new Need(group.name(), offset)))
        .min(Comparator.comparingLong(Need::offset))
        .orElse(null);
  }

  private LongStream needs(Groups.Group group, long from) {
    LongStream pending =
        groups.pending(StreamArguments.bytes(group.name()), new ChangeId(from, 0), 1).stream()
            .mapToLong(ChangeId::offset);
    // A promotion ends the snapshots of the former master, and a new one needs no gap.
    return group.last().offset() == 0
        ? pending
        : LongStream.concat(pending, LongStream.of(quiet.next(position(group))));
  }

  /** The offset from which the AOF must be retained for consumers. */
  long retainFrom() {
    long first = Math.min(snapshots.retainFrom(), quiet.retainFrom());
    for (Groups.Group group : groups.all()) {
      first = Math.min(first, group.oldest().offset());
    }
    return first;
  }

  @Override
  public void close() throws IOException {
    snapshots.close();
    groups.close();
    probe.close();
    layout.close();
    key.close();
    dataset.close();
  }
}
