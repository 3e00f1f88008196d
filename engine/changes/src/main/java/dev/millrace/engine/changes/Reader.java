package dev.millrace.engine.changes;

import com.sun.management.OperatingSystemMXBean;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.transfer.RateLimit;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.ListIterator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that serves change stream requests. It runs at normal priority, because at a lower
 * priority any busy process could delay replies by seconds. Instead, {@link WritersFirst} throttles
 * the thread while writers need the CPU.
 *
 * <p>Owned by: the thread {@code changes}, unless a method states otherwise.
 */
final class Reader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reader.class);

  /** The polling interval while a client is blocked waiting for changes. */
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A blocked consumer triggers an early fsync of the AOF, because it normally sees only fsynced
   * changes. If more than this many bytes await an fsync, the write load is heavy, and the consumer
   * waits for the regular fsync instead.
   */
  private static final long EARLY_FSYNC_BYTES_MAX = 1 << 20;

  /**
   * Limits the time spent on saving or refreshing the consumer groups. For example, after a save
   * that took 1 s, the next save waits at least 10 s.
   */
  private static final int PAUSE_FACTOR = 10;

  /** The minimum interval between two updates of the consumers' positions and lag. */
  private static final long REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The result of trying to serve a request. */
  private enum Outcome {
    ANSWERED,
    AWAITS_CHANGES,

    /** Awaits the snapshot, or the fetch of a {@link Gap}. */
    AWAITS_FILES
  }

  private final PluginContext server;
  private final Environment environment;
  private final GroupReplication replication;
  private final AtomicReference<byte @Nullable []> received = new AtomicReference<>();
  private final byte[] name;
  private final LongSupplier retentionBytes;
  private final Gap gap;
  private final GroupsFile file;
  private final GroupStatistics groupStats;
  private final Queue<PendingRequest> requests = new ConcurrentLinkedQueue<>();
  private final List<Waiting> waiting = new ArrayList<>();
  private final Thread thread;
  private volatile boolean closed;
  private volatile ChangeStream.@Nullable Need oldestNeed;

  private @Nullable ChangeStream session;
  private @Nullable ReplicationHistory formerHistory;

  /**
   * Consumer group state from the master, waiting to be applied. Its offsets refer to a specific
   * replication ID, so it must wait until the local AOF has recorded that ID.
   */
  private @Nullable StreamState fromMaster;

  private int savedPositions;
  private long refreshDueNanos;
  private long seenEnd;
  private long fsyncRequestedTo;
  private boolean unsaved;

  /**
   * The time spent reading since this thread last slept for throttling. {@link WritersFirst} uses
   * it to compute the next sleep. Another input is {@link #retainedBytes}: how much of the AOF may
   * be kept for the most recently served consumer.
   */
  private long readNanos;

  private long retainedBytes;
  private final WritersFirst writersFirst;
  private long saveDueNanos;

  /** A blocked request; {@code untilNanos} is 0 for no timeout. */
  private record Waiting(PendingRequest request, long untilNanos, Outcome awaited) {}

  /**
   * Serves no requests until {@link #start}.
   *
   * @param name the key name of the change stream
   * @param retentionBytes the maximum amount of AOF retained for consumer groups
   */
  Reader(PluginContext server, byte[] name, LongSupplier retentionBytes) {
    this.server = server;
    environment = server.machine().environment();
    thread = environment.newThread("changes", this::run);
    refreshDueNanos = environment.nanoTime();
    saveDueNanos = refreshDueNanos;
    writersFirst = new WritersFirst(Reader::load, environment.cores(), refreshDueNanos);
    this.name = name;
    this.retentionBytes = retentionBytes;
    file = new GroupsFile(server.config().persistence.directory());
    gap = new Gap(server.replication());
    replication = new GroupReplication(server);
    groupStats = new GroupStatistics(name);
  }

  private static double load() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getCpuLoad()
        : 0;
  }

  /**
   * Starts the thread. The consumer groups are not loaded yet, so their positions are unknown.
   * Meanwhile, the AOF keeps as much data as {@code change-stream-retention} allows.
   */
  void start() {
    SegmentedLog log = server.replication().aof().current();
    if (log != null) {
      retainFrom(log, 0);
    }
    thread.start();
  }

  /** The group statistics for INFO. Any thread. */
  GroupStatistics groups() {
    return groupStats;
  }

  /** Executor thread. */
  void endOfRound() {
    gap.observe();
  }

  /** Why a promotion would now cost a consumer group changes; null if not. Executor thread. */
  @Nullable String promotionObstacle() {
    ChangeStream.Need need = oldestNeed;
    return need != null && server.replication().gapReaders().isAwaited(need.offset())
        ? "it is still fetching changes that the consumer group "
            + GroupStatistics.percentEncode(need.group())
            + " needs"
        : null;
  }

  /** Queues a request, which is answered asynchronously. Any thread. */
  void submit(PendingRequest request) {
    requests.add(request);
    LockSupport.unpark(thread);
  }

  /** Accepts an encoded {@link StreamState} from the master. Any thread. */
  void receive(byte[] state) {
    received.set(state);
    LockSupport.unpark(thread);
  }

  private void run() {
    while (!closed) {
      try {
        round();
      } catch (IOException | RuntimeException e) {
        LOG.error("Cannot serve the change stream", e);
        for (PendingRequest next = requests.poll(); next != null; next = requests.poll()) {
          refuse(next, "ERR cannot serve the change stream: " + FileErrors.of(e));
        }
        environment.parkNanos(IDLE_NANOS);
      }
      pause();
    }
    try {
      end();
    } catch (IOException | RuntimeException e) {
      LOG.error("Cannot save the consumer groups of {}", StreamArguments.text(name), e);
    }
  }

  private void pause() {
    long now = environment.nanoTime();
    if (readNanos > 0 && session != null) {
      long written = session.log().writtenOffset();
      long behind = written - session.readTo();
      RateLimit.sleep(
          environment,
          writersFirst.pauseNanos(readNanos, now, written, behind, retainedBytes),
          () -> closed);
      readNanos = 0;
    }
    // Check for work before parking, because the sleep above may have consumed an unpark from
    // submit() or close().
    if (requests.isEmpty() && !closed) {
      long idle = session != null && session.hasGroups() ? REFRESH_NANOS : IDLE_NANOS;
      environment.parkNanos(waiting.isEmpty() ? idle : POLL_NANOS);
    }
  }

  private void round() throws IOException {
    ChangeStream now = session();
    if (now == null) {
      return;
    }
    now.recordTime();
    followMaster(now);
    for (PendingRequest next = requests.peek();
        next != null && isCurrent(now);
        next = requests.peek()) {
      followMaster(now);
      requests.remove();
      long block = StreamArguments.of(next.arguments()).blockMillis();
      long until = block == 0 ? 0 : environment.nanoTime() + TimeUnit.MILLISECONDS.toNanos(block);
      Outcome outcome = answer(now, next, block >= 0);
      if (outcome != Outcome.ANSWERED) {
        waiting.add(new Waiting(next, until, outcome));
      }
    }
    if (!isCurrent(now)) {
      LockSupport.unpark(thread);
      return;
    }
    serveWaiting(now);
    updateRetention(now);
    if (environment.nanoTime() - refreshDueNanos >= 0) {
      refresh(now);
    }
    if (unsaved && environment.nanoTime() - saveDueNanos >= 0) {
      save(now);
    }
  }

  private boolean isCurrent(ChangeStream stream) {
    SegmentedLog log = server.replication().aof().current();
    return log == null || (stream.log() == log && stream.tags().history().equals(log.history()));
  }

  /**
   * Returns the change stream, reopening it if the AOF or the replication history has changed. Null
   * until there is an AOF.
   */
  private @Nullable ChangeStream session() throws IOException {
    SegmentedLog log = server.replication().aof().current();
    ChangeStream before = session;
    if (log == null || (before != null && isCurrent(before))) {
      return before;
    }
    syncHistory(log);
    ChangeStream opened = new ChangeStream(server, log, gap, name);
    try {
      if (before == null) {
        file.load(opened);
      } else {
        opened.succeed(before);
      }
    } catch (IOException e) {
      opened.close();
      throw e;
    }
    session = opened;
    // Run the blocked requests again, because their entry IDs may be invalid in the new replication
    // history.
    seenEnd = -1;
    if (before != null) {
      formerHistory = before.tags().history();
      before.close();
    }
    refresh(opened);
    save(opened);
    return opened;
  }

  /**
   * Fsyncs the AOF's metadata, which may still be unsynced shortly after startup. The metadata
   * holds the replication ID, and change stream entry IDs contain part of that ID. If a crash lost
   * it, consumers could not resume from their entry IDs.
   */
  private static void syncHistory(SegmentedLog log) {
    try {
      log.ledgerEvents().sync();
    } catch (IOException e) {
      LOG.warn(
          "Cannot fsync the ledger; after a crash, change stream readers may have to restart from"
              + " ID 0: {}",
          FileErrors.of(e));
    }
  }

  private void followMaster(ChangeStream now) {
    byte[] encoded = received.getAndSet(null);
    try {
      StreamState state = encoded == null ? fromMaster : StreamState.decode(encoded);
      fromMaster = state;
      if (state != null && now.validUpTo(state.history()) >= 0) {
        fromMaster = null;
        now.restoreFromMaster(state);
        oldestNeed = now.oldestNeed();
        file.groupsReplaced();
        unsaved = true;
      }
    } catch (IOException e) {
      LOG.error("Cannot read the master's consumer groups: {}", e.getMessage());
    }
  }

  /**
   * Returns the replication history against which a request's IDs are checked. This is normally the
   * AOF's history. But the executor may have a new replication ID that has not reached the AOF yet.
   * In that case the executor's history is used.
   */
  private HistoryTags historyFor(ChangeStream now, PendingRequest request) {
    ReplicationId id = request.history().id();
    boolean aofHasSeenIt =
        now.tags().history().validUpTo(id) >= 0
            || (formerHistory != null && formerHistory.validUpTo(id) >= 0);
    ReplicationHistory history = aofHasSeenIt ? now.tags().history() : request.history();
    // A blocked request may outlast a promotion, which changes the ID.
    if (request.isOnReplica() && history.id().equals(id)) {
      history = history.resumed(request.offset());
    }
    return history.equals(now.tags().history()) ? now.tags() : new HistoryTags(history);
  }

  /**
   * Tries to answer a request.
   *
   * @param waits whether the request blocks when there is nothing to read
   */
  private Outcome answer(ChangeStream now, PendingRequest request, boolean waits)
      throws IOException {
    if (request.isDone()) {
      return Outcome.ANSWERED;
    }
    ReplyBuffer reply;
    long begin = environment.nanoTime();
    try {
      reply =
          now.execute(
              request.protocol(), request.arguments(), historyFor(now, request), request.offset());
    } catch (Snapshots.NotReadyException e) {
      return Outcome.AWAITS_FILES;
    } catch (Gap.AwaitedException e) {
      if (waits || !request.readsNewChanges()) {
        return Outcome.AWAITS_FILES;
      }
      server.executor().execute(request::answerNothing);
      return Outcome.ANSWERED;
    } catch (RefusedException e) {
      refuse(request, "ERR " + e.getMessage());
      return Outcome.ANSWERED;
    } catch (IOException e) {
      LOG.error("Cannot read the AOF for the change stream: {}", FileErrors.of(e));
      refuse(request, "ERR cannot read the AOF: " + FileErrors.of(e));
      return Outcome.ANSWERED;
    } catch (RuntimeException e) {
      refuse(request, "ERR cannot serve the change stream: see the server log");
      throw e;
    }
    if (waits && isNullReply(reply)) {
      reply.discardChain();
      return Outcome.AWAITS_CHANGES;
    }
    readNanos += environment.nanoTime() - begin;
    retainedBytes =
        request.changesGroups()
            ? retentionBytes.getAsLong()
            : now.log().retention().retentionBytes();
    if (request.changesGroups()) {
      try {
        groupsChanged(now, request, reply);
      } catch (IOException e) {
        reply.discardChain();
        refuse(request, "ERR cannot save the consumer groups: " + FileErrors.of(e));
        return Outcome.ANSWERED;
      }
    }
    server.executor().execute(() -> request.answer(reply));
    return Outcome.ANSWERED;
  }

  private void groupsChanged(ChangeStream now, PendingRequest request, ReplyBuffer reply)
      throws IOException {
    unsaved = true;
    if (request.isXgroup()) {
      // After an XGROUP command, save and replicate the consumer groups at once. A new group's
      // start position must survive a crash or failover.
      updateRetention(now);
      groupStats.set(now.refresh(), now::end);
      save(now);
      replication.send(now.state());
    } else if (!isNullReply(reply)) {
      replication.changed();
      replication.sendIfDue(now::state);
      journal(now, request.arguments());
    }
    server.executor().execute(() -> request.wroteUpTo(server.replication().offset()));
  }

  private void journal(ChangeStream now, List<byte[]> command) throws IOException {
    if (StreamArguments.at(command, 0).equals("xack")) {
      file.acknowledged(now, command);
      return;
    }
    try {
      file.delivered(now);
    } catch (IOException e) {
      // Send the reply anyway, because its entries are already marked as delivered. The next save
      // of the consumer groups reports the error.
      LOG.debug("Cannot journal the consumer groups: {}", FileErrors.of(e));
    }
  }

  private void refuse(PendingRequest request, String error) {
    server.executor().execute(() -> request.refuse(error));
  }

  /** Whether this is the null reply of XREAD and related commands when there is no data. */
  private static boolean isNullReply(ReplyBuffer reply) {
    return Memory.getByte(reply.address()) == '_'
        || (reply.length() == 5 && Memory.getByte(reply.address() + 1) == '-');
  }

  private void serveWaiting(ChangeStream now) throws IOException {
    long end = now.end();
    boolean more = end != seenEnd;
    seenEnd = end;
    ListIterator<Waiting> each = waiting.listIterator();
    while (each.hasNext()) {
      Waiting one = each.next();
      boolean late = one.untilNanos() != 0 && environment.nanoTime() - one.untilNanos() >= 0;
      if (more || late || one.awaited() == Outcome.AWAITS_FILES || one.request().isDone()) {
        Outcome outcome = answer(now, one.request(), !late);
        if (outcome == Outcome.ANSWERED) {
          each.remove();
        } else {
          each.set(new Waiting(one.request(), one.untilNanos(), outcome));
        }
      }
    }
    if (!waiting.isEmpty()) {
      requestFsync(now.log());
    }
  }

  private void requestFsync(SegmentedLog log) {
    long written = log.writtenOffset();
    if (log.options().fsync() == FsyncPolicy.EVERYSEC
        && written > Math.max(fsyncRequestedTo, log.durableOffset())
        && written - log.durableOffset() <= EARLY_FSYNC_BYTES_MAX) {
      fsyncRequestedTo = written;
      server
          .executor()
          .execute(() -> {
            if (server.replication().hasRoom()) {
              server.replication().requestFsync();
            }
          });
    }
  }

  private void updateRetention(ChangeStream now) {
    retainFrom(now.log(), now.retainFrom());
  }

  private void retainFrom(SegmentedLog log, long offset) {
    log.retention().keepFor(Math.max(offset, log.writtenOffset() - retentionBytes.getAsLong()));
  }

  private void refresh(ChangeStream now) throws IOException {
    long begin = environment.nanoTime();
    groupStats.set(now.refresh(), now::end);
    updateRetention(now);
    oldestNeed = now.oldestNeed();
    unsaved |= now.positionsHash() != savedPositions;
    replication.checkReplicas(now.hasGroups());
    replication.sendIfDue(now::state);
    long end = environment.nanoTime();
    refreshDueNanos = end + Math.max(REFRESH_NANOS, PAUSE_FACTOR * (end - begin));
  }

  private void save(ChangeStream now) throws IOException {
    long begin = environment.nanoTime();
    file.save(now.state());
    savedPositions = now.positionsHash();
    unsaved = false;
    long end = environment.nanoTime();
    saveDueNanos = end + Math.max(IDLE_NANOS, PAUSE_FACTOR * (end - begin));
  }

  private void end() throws IOException {
    ChangeStream last = session;
    if (last != null) {
      followMaster(last);
      if (unsaved || last.positionsHash() != savedPositions) {
        save(last);
      }
      last.close();
      file.close();
    }
  }

  /** Saves the groups and stops serving requests. Any thread. */
  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
