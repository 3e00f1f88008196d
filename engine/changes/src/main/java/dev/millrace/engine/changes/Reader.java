package dev.millrace.engine.changes;

import com.sun.management.OperatingSystemMXBean;
import dev.millrace.aof.FileTrouble;
import dev.millrace.aof.FsyncPolicy;
import dev.millrace.aof.RateLimit;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.ThreadPriority;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.part.OwnDataset;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.persistence.ArrivalTimes;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers who reads the changes, in a thread that lets all others go first: whoever writes never
 * waits for whoever reads.
 *
 * <p>Owned by: the thread {@code changes}, but for what says otherwise.
 */
final class Reader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reader.class);
  private static final int NICE = 19;

  /** How often to look for something new while somebody waits for it. */
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * So little is forced to the disk for a reader who waits for it. While much is written nobody has
   * it forced more often than {@code appendfsync} says.
   */
  private static final long FORCED_BYTES_MAX = 1 << 20;

  /** Saving the groups takes at most this part of the time. */
  private static final int SAVING_PARTS = 10;

  private final PartContext server;
  private final byte[] name;
  private final LongSupplier retentionBytes;
  private final GroupsFile file;
  private final GroupsShown shown;
  private final Queue<Question> asked = new ConcurrentLinkedQueue<>();
  private final List<Waiting> waiting = new ArrayList<>();
  private final Thread thread = ThreadPriority.threadGivingWay("changes", NICE, this::run);
  private volatile boolean closed;

  private @Nullable Session session;
  private long seenEnd;
  private long forcedTo;
  private boolean unsaved;

  /** How long reading took since the last pause, and how far that reader may be behind. */
  private long readNanos;

  private long keptBytes;
  private final WritersFirst writersFirst =
      new WritersFirst(Reader::load, Runtime.getRuntime().availableProcessors(), System.nanoTime());
  private long saveDueNanos = System.nanoTime();

  /** Somebody who waits for changes to come; until 0 for ever. */
  private record Waiting(Question question, long untilNanos) {}

  /** One log as long as its history is the same. */
  private record Session(
      SegmentedLog log,
      ReplicationId history,
      OwnDataset dataset,
      ArrivalTimes times,
      ChangeStream stream) {
    void close() throws IOException {
      stream.close();
      dataset.close();
    }
  }

  /**
   * Nobody is answered before {@link #start}.
   *
   * @param name under which the changes are shown
   * @param retentionBytes how much of the log is kept for groups at most
   */
  Reader(PartContext server, byte[] name, LongSupplier retentionBytes) {
    this.server = server;
    this.name = name;
    this.retentionBytes = retentionBytes;
    file = new GroupsFile(server.config().persistence.directory());
    shown = new GroupsShown(name);
  }

  private static double load() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getCpuLoad()
        : 0;
  }

  void start() {
    thread.start();
  }

  /** What INFO tells. Any thread. */
  GroupsShown groups() {
    return shown;
  }

  /** Answers when there is an answer. Any thread. */
  void ask(Question question) {
    asked.add(question);
    LockSupport.unpark(thread);
  }

  private void run() {
    while (!closed) {
      try {
        round();
      } catch (IOException | RuntimeException e) {
        LOG.error("Cannot serve the change stream", e);
        for (Question next = asked.poll(); next != null; next = asked.poll()) {
          refuse(next, "ERR cannot serve the change stream: " + FileTrouble.of(e));
        }
        LockSupport.parkNanos(IDLE_NANOS);
      }
      pause();
    }
    try {
      end();
    } catch (IOException | RuntimeException e) {
      LOG.error("Cannot save the consumer groups of {}", Words.text(name), e);
    }
  }

  private void pause() {
    long now = System.nanoTime();
    if (readNanos > 0 && session != null) {
      long written = session.log().writtenOffset();
      long behind = written - session.stream().readTo();
      RateLimit.sleep(
          writersFirst.pauseNanos(readNanos, now, written, behind, keptBytes), () -> closed);
      readNanos = 0;
    }
    // The sleep above may have used up the permit of a question, or of close().
    if (asked.isEmpty() && !closed) {
      LockSupport.parkNanos(this, waiting.isEmpty() ? IDLE_NANOS : LOOK_NANOS);
    }
  }

  private void round() throws IOException {
    Session now = session();
    if (now == null) {
      return;
    }
    now.times().note(now.log().writtenOffset(), System.currentTimeMillis());
    for (Question next = asked.poll(); next != null; next = asked.poll()) {
      long block = Words.of(next.words()).blockMillis();
      long until = block == 0 ? 0 : System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(block);
      if (!answer(now, next, block >= 0)) {
        waiting.add(new Waiting(next, until));
      }
    }
    serveWaiting(now);
    keepWhatGroupsNeed(now);
    if (unsaved && System.nanoTime() - saveDueNanos >= 0) {
      save(now);
    }
  }

  /** The log there is; null while there is none, as at the very start. */
  private @Nullable Session session() throws IOException {
    SegmentedLog log = server.replication().log().log();
    Session before = session;
    if (log == null
        || (before != null && before.log() == log && before.history().equals(log.history().id()))) {
      return before;
    }
    byte[] groups = before == null ? null : before.stream().dump();
    session = null;
    if (before != null) {
      before.close();
    }
    OwnDataset dataset = server.datasets().get();
    ArrivalTimes times =
        ArrivalTimes.of(log.notes().times(), log.writtenOffset(), System.currentTimeMillis());
    ChangeStream stream =
        new ChangeStream(log, server.replication()::committedOffset, dataset, name, times);
    Session opened = new Session(log, log.history().id(), dataset, times, stream);
    String id;
    if (before == null || groups == null) {
      id = loaded(opened);
    } else {
      String _ = stream.restore(groups);
      id = before.history().toString();
    }
    if (id != null && !isKnown(log.history(), id)) {
      // What they have read is no place in this stream: twice is better than not at all.
      LOG.info(
          "The replication history has changed: the change stream's consumer groups of"
              + " history {} restart from the beginning",
          id);
      boolean _ = stream.groups().setBackTo(0);
    } else if (stream.groups().setBackTo(log.writtenOffset())) {
      LOG.warn(
          "Consumer groups had read changes that the AOF has since lost; they continue from"
              + " the end of the AOF");
    }
    session = opened;
    if (!stream.groups().all().isEmpty()) {
      save(opened);
    }
    return opened;
  }

  /** Whose offsets the saved groups have; a file that cannot be read is tried again later. */
  private @Nullable String loaded(Session opened) throws IOException {
    boolean done = false;
    try {
      String id = file.load(opened.stream());
      done = true;
      return id;
    } finally {
      if (!done) {
        opened.close();
      }
    }
  }

  private static boolean isKnown(ReplicationHistory history, String id) {
    return history.id().toString().equals(id)
        || history.earlier().stream().anyMatch(each -> each.id().toString().equals(id));
  }

  /**
   * Answers a question.
   *
   * @param waits whether it is to wait when there is nothing to read
   * @return false when it does
   */
  private boolean answer(Session now, Question question, boolean waits) throws IOException {
    if (question.isOver()) {
      return true;
    }
    ReplyBuffer reply;
    long begin = System.nanoTime();
    try {
      reply = now.stream().answer(question.protocol(), question.words());
    } catch (ChangeStream.RefusedException e) {
      refuse(question, "ERR " + e.getMessage());
      return true;
    } catch (IOException e) {
      LOG.error("Cannot read the AOF for the change stream: {}", FileTrouble.of(e));
      refuse(question, "ERR cannot read the AOF: " + FileTrouble.of(e));
      return true;
    } catch (RuntimeException e) {
      refuse(question, "ERR cannot serve the change stream: see the server log");
      throw e;
    }
    if (waits && isNothing(reply)) {
      reply.discardChain();
      return false;
    }
    readNanos += System.nanoTime() - begin;
    keptBytes = question.changesGroups() ? retentionBytes.getAsLong() : now.log().retentionBytes();
    if (question.changesGroups()) {
      unsaved = true;
      if (question.isAboutGroupsAlone()) {
        // Who begins from now on must find that again after any end of this server.
        try {
          save(now);
        } catch (IOException e) {
          reply.discardChain();
          refuse(question, "ERR cannot save the consumer groups: " + FileTrouble.of(e));
          return true;
        }
      }
    }
    server.executor().execute(() -> question.answer(reply));
    return true;
  }

  private void refuse(Question question, String error) {
    server.executor().execute(() -> question.refuse(error));
  }

  /** Whether it is the null that XREAD and its like answer when there is nothing to read. */
  private static boolean isNothing(ReplyBuffer reply) {
    return Memory.getByte(reply.address()) == '_'
        || (reply.length() == 5 && Memory.getByte(reply.address() + 1) == '-');
  }

  private void serveWaiting(Session now) throws IOException {
    long end = now.stream().end();
    boolean more = end != seenEnd;
    seenEnd = end;
    Iterator<Waiting> each = waiting.iterator();
    while (each.hasNext()) {
      Waiting one = each.next();
      boolean late = one.untilNanos() != 0 && System.nanoTime() - one.untilNanos() >= 0;
      if (one.question().isOver() || ((more || late) && answer(now, one.question(), !late))) {
        each.remove();
      }
    }
    if (!waiting.isEmpty()) {
      force(now.log());
    }
  }

  private void force(SegmentedLog log) {
    long written = log.writtenOffset();
    if (log.options().fsync() == FsyncPolicy.EVERYSEC
        && written > Math.max(forcedTo, log.durableOffset())
        && written - log.durableOffset() <= FORCED_BYTES_MAX) {
      forcedTo = written;
      server
          .executor()
          .execute(() -> {
            if (server.replication().hasRoom()) {
              server.replication().force();
            }
          });
    }
  }

  private void keepWhatGroupsNeed(Session now) {
    List<Groups.Group> groups = now.stream().groups().all();
    long written = now.log().writtenOffset();
    long first = groups.stream().mapToLong(Groups.Group::keepsFrom).min().orElse(Long.MAX_VALUE);
    now.log().keepFor(Math.max(first, written - Math.min(written, retentionBytes.getAsLong())));
    shown.set(groups, now.stream()::end);
  }

  private void save(Session now) throws IOException {
    long begin = System.nanoTime();
    file.save(now.stream(), now.history());
    unsaved = false;
    long end = System.nanoTime();
    saveDueNanos = end + Math.max(IDLE_NANOS, SAVING_PARTS * (end - begin));
  }

  private void end() throws IOException {
    Session last = session;
    if (last != null) {
      if (unsaved) {
        save(last);
      }
      last.close();
    }
  }

  /** Saves the groups, and answers nobody any more. Any thread. */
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
