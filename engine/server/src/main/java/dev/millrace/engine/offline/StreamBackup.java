package dev.millrace.engine.offline;

import dev.millrace.aof.BaseDraft;
import dev.millrace.aof.DirectoryLock;
import dev.millrace.aof.JournalState;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.ConfiguredLink;
import dev.millrace.engine.following.MasterHistory;
import dev.millrace.engine.following.MasterLink;
import dev.millrace.engine.following.StreamIntake;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.persistence.ChannelCopy;
import dev.millrace.engine.persistence.DiskLogSettings;
import dev.millrace.engine.persistence.StreamStore;
import dev.millrace.engine.recovery.CommandTrial;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.replication.ReplicationCounters;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A log that follows a server without a dataset in memory: that server's dataset as its base, and
 * the stream after it, byte for byte (L1). To the server this is a replica.
 *
 * <p>Owned by: the link's thread; who made it closes it, and may ask at any time.
 */
public final class StreamBackup implements MasterLink.Follower, AutoCloseable {
  /** How it is. */
  public enum State {
    /** It follows, or tries to. */
    FOLLOWING,

    /**
     * The server's stream does not continue what is here. To keep that, the next backup belongs
     * into another directory.
     */
    HISTORY_ENDED,

    /** Nothing more can be written here; {@link #trouble} tells why. */
    FAILED
  }

  private static final int UNKNOWN_DATABASE = -1;
  private static final int ROOM_MILLIS = 2;

  private final SegmentedLog log;
  private final DirectoryLock lock;
  private final Config config;
  private final MasterLink link;

  /** Has the names of all commands, which tell where one ends. */
  private final PastDataset commands;

  private final CommandTrial trial;

  private ReplicationHistory history;
  private @Nullable StreamIntake intake;
  private volatile @Nullable StreamStore stream;
  private volatile State state = State.FOLLOWING;
  private volatile String trouble = "";

  private StreamBackup(Config config, DirectoryLock lock, SegmentedLog log) {
    this.config = config;
    this.lock = lock;
    this.log = log;
    this.history = log.history();
    this.commands = new PastDataset(config, ServerParts.found(), EvictionPolicy.NOEVICTION);
    this.trial = new CommandTrial(config, ServerParts.found());
    this.link =
        new MasterLink(
            config.replication.replicaof.value(),
            this,
            new ConfiguredLink(config, socket -> socket),
            new ReplicationCounters());
  }

  /**
   * Begins to follow a server, or goes on where the log in this directory ends.
   *
   * @param data the data directory of whoever starts from the backup
   * @param directives who the server is, and how it is spoken with
   */
  public static StreamBackup start(Path data, List<String> directives) throws IOException {
    List<String> all = new ArrayList<>(directives);
    all.addAll(List.of("--dir", data.toString(), "--port", "0"));
    Config config = ConfigOfTool.with(all);
    Files.createDirectories(data);
    Path directory = config.persistence.logDirectory();
    String owner = "process " + ProcessHandle.current().pid() + ", which is writing a backup there";
    DirectoryLock lock = DirectoryLock.take(directory, owner, Duration.ZERO);
    boolean started = false;
    try {
      StreamBackup backup = new StreamBackup(config, lock, DiskLogSettings.open(config));
      backup.link.start();
      started = true;
      return backup;
    } finally {
      if (!started) {
        lock.close();
      }
    }
  }

  /** How it is. */
  public State state() {
    return state;
  }

  /** What went wrong last; empty when nothing did. */
  public String trouble() {
    return trouble.isEmpty() ? link.downReason() : trouble;
  }

  /** Whether the stream comes. */
  public boolean isConnected() {
    return link.isConnected();
  }

  /** How much of the server's dataset has come, while it comes. */
  public long datasetBytesRead() {
    return link.copyBytesRead();
  }

  /** How long that is; -1 when the server did not say. */
  public long datasetBytes() {
    return link.copyBytes();
  }

  /** Up to where the server's stream is on the disk; -1 before its dataset is. */
  public long durableOffset() {
    return stream == null ? -1 : log.durableOffset();
  }

  // What the link asks for

  @Override
  public MasterLink.Position position(MasterLink asking) throws InterruptedException {
    try {
      if (stream == null && !log.recovery().fresh()) {
        goOn();
      }
    } catch (IOException e) {
      fail(e.toString());
    }
    StreamStore open = stream;
    if (open == null) {
      return new MasterLink.Position(ReplicationId.random(new SplittableRandom()), 0, true);
    }
    if (intake != null) {
      intake.restart();
    }
    long end = open.stream().offset();
    return new MasterLink.Position(history.nameOfStream(end), end, false);
  }

  /** Writes from where the log ends. */
  private void goOn() throws IOException {
    StreamStore opened = new StreamStore(config, offset -> {});
    opened.resume(history, log.writtenOffset());
    opened.log().reportFailuresTo(this::journalIs);
    opened.log().open(log);
    opened.start();
    opened.stream().following(true);
    opened.stream().continueSegment(log.openSegmentStart());
    StreamIntake taking =
        new StreamIntake(opened.stream(), commands.commands(), trial, link::asked);
    taking.begin(UNKNOWN_DATABASE);
    intake = taking;
    stream = opened;
  }

  @Override
  public MasterLink.Position meet(
      MasterLink asking, MasterLink.Position here, MasterHistory master) {
    return here;
  }

  @Override
  public void failoverAnswered(MasterLink asking, boolean accepted) {
    throw new IllegalStateException(
        "unexpected failover reply: a backup never requests a failover");
  }

  @Override
  public void continued(MasterLink asking, @Nullable ReplicationId id) {
    StreamStore open = stream;
    if (id != null && open != null && !id.equals(history.id())) {
      history = history.adopt(id, open.stream().offset());
      open.stream().control(StreamEvent.Kind.REPLICATION_ID, history);
    }
  }

  @Override
  public MasterLink.Copy copy(MasterLink asking, ReplicationId id, long from, long bytes)
      throws IOException {
    if (stream != null) {
      state = State.HISTORY_ENDED;
      link.close();
      throw new IOException("the server's replication stream does not continue this backup");
    }
    BaseDraft base = log.newRestartBase(from);
    return new MasterLink.Copy() {
      @Override
      public void receive(ReadableByteChannel rdb) throws IOException {
        ChannelCopy.drain(rdb, base);
      }

      @Override
      public void install() throws IOException {
        history = ReplicationHistory.ofMaster(id);
        log.restart(base, history);
        goOn();
      }

      @Override
      public void close() throws IOException {
        base.close();
      }
    };
  }

  @Override
  public void apply(MasterLink asking, byte[] bytes, int length, Runnable done) {
    StreamStore open = stream;
    try {
      if (open == null || intake == null) {
        throw new IOException("the replication stream arrived before the dataset");
      }
      // On a full disk until there is room, or until the backup is to end.
      while (!open.stream().hasRoom() && !asking.isClosed()) {
        TimeUnit.MILLISECONDS.sleep(ROOM_MILLIS);
      }
      intake.take(bytes, length);
      open.stream().publish();
      link.applied(open.stream().offset());
    } catch (IOException e) {
      link.breakOff(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      if (open != null) {
        // Whoever closes this writes the end, after this thread's.
        open.backlog().handOver();
      }
      done.run();
    }
  }

  /** On a full disk it waits for room, and so does the server's stream. */
  private void journalIs(JournalState now, String why) {
    trouble = why;
    if (now == JournalState.FAILED) {
      fail(why);
    }
  }

  private void fail(String why) {
    trouble = why;
    state = State.FAILED;
    link.close();
  }

  /** Ends in order: what has come is on the disk. */
  @Override
  public void close() throws IOException {
    link.close();
    try {
      link.awaitEnd();
      StreamStore open = stream;
      if (open == null) {
        log.close();
      } else {
        open.stream().control(StreamEvent.Kind.STOP, open.log().journal());
        open.awaitDrained(Runnable::run, () -> {});
        open.close();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      if (intake != null) {
        intake.close();
      }
      trial.close();
      commands.close();
      lock.close();
    }
  }
}
