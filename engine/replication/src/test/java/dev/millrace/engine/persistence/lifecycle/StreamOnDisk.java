package dev.millrace.engine.persistence.lifecycle;

import static org.awaitility.Awaitility.await;

import dev.millrace.aof.LogForReplicas;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.Pace;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.backlog.StreamRing;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Change;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Purpose;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * A fixture with a replication stream, the thread that writes it to the AOF, and a {@link
 * AofLifeCycle}. No server runs: the test thread acts as the executor.
 */
public final class StreamOnDisk implements AutoCloseable {
  public static final ReplicationHistory HISTORY =
      ReplicationHistory.startingWith(ReplicationId.random(new SplittableRandom(1)));
  private static final int BLOCK_BYTES = 4096;
  private static final int BACKLOG_BYTES = 1 << 20;

  public final Config config;
  final Backlog backlog = new Backlog(0, 0, BLOCK_BYTES, BACKLOG_BYTES);
  public final CurrentAof aof = new CurrentAof(Environment.SYSTEM, backlog, offset -> {});
  public final ReplicationStream stream;
  public final AofLifeCycle lifeCycle;
  public final Pace pace;
  private final StreamRing<JournalControl> ring =
      new StreamRing<>(Environment.SYSTEM, 64, (t, e, f) -> {});
  private final Region bytes = new Region(BLOCK_BYTES);

  public StreamOnDisk(Path directory) {
    config = configured("--dir", directory.toString(), "--appendonly", "yes");
    pace = ring.addConsumer("journal", aof);
    pace.timeOutAfter(() -> TimeUnit.MILLISECONDS.toNanos(1));
    stream = new ReplicationStream(backlog, ring, 1, 0);
    lifeCycle = new AofLifeCycle(config, aof, backlog, stream, () -> {});
    ring.start();
  }

  static Config configured(String... arguments) {
    Config config = new Config();
    try {
      new ConfigLoader(config, "test")
          .load(ServerArguments.parse(List.of(arguments)), InputStream.nullInputStream());
    } catch (ConfigFileException e) {
      throw new IllegalArgumentException(e);
    }
    return config;
  }

  /** Appends {@code ECHO word} to the replication stream. */
  public void appendEcho(String word) {
    byte[] text = command(word).getBytes(StandardCharsets.US_ASCII);
    Memory.put(bytes.address(), text, 0, text.length);
    stream.append(0, bytes.address(), text.length);
    stream.publish();
  }

  private static String command(String word) {
    return "*2\r\n$4\r\nECHO\r\n$" + word.length() + "\r\n" + word + "\r\n";
  }

  Change start(Purpose purpose) {
    return lifeCycle.begin(LogState.STARTING, purpose, "the test wants it");
  }

  public Change startForReplicas() {
    return start(Purpose.REPLICAS);
  }

  public void completeInMemory(Change change) throws IOException {
    complete(change, () -> inMemory(change.offset()));
  }

  /**
   * Finishes switching to a new AOF. Waits until writing to the old AOF has stopped, and then
   * starts writing to the AOF that {@code next} opens.
   */
  void complete(Change change, Next next) throws IOException {
    await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(change::hasJournalEnded);
    change.startJournal(next.open());
    change.done();
  }

  /** A callback that opens the replacement AOF. */
  interface Next {
    SegmentedLog open() throws IOException;
  }

  /** Waits until the whole replication stream is written to the AOF. */
  void awaitWritten() {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          // Notify the AOF writer of the new data on every poll, because publish() skips the
          // notification if the writer's queue is full.
          stream.publish();
          return aof.require().writtenOffset() == stream.offset();
        });
  }

  /**
   * Waits until every thread that consumes the replication stream, such as the AOF writer, has
   * reached the end of the stream.
   */
  public void awaitDrained() {
    await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(stream::isDrained);
  }

  /** Returns the arguments of the ECHO commands in the AOF, separated by spaces. */
  static String echoedText(SegmentedLog log) throws IOException {
    StringBuilder all = new StringBuilder();
    log.replay(
        log.held().start(),
        Long.MAX_VALUE,
        (offset, part) ->
            all.append(new String(part.toArray(ValueLayout.JAVA_BYTE), StandardCharsets.US_ASCII)));
    return all.toString()
        .replaceAll("\\*2\r\n\\$6\r\nSELECT\r\n\\$1\r\n0\r\n", "")
        .replaceAll("\\*2\r\n\\$4\r\nECHO\r\n\\$\\d+\r\n(\\w+)\r\n", "$1 ")
        .strip();
  }

  /** Creates an in-memory AOF that starts at {@code offset}. */
  public SegmentedLog inMemory(long offset) throws IOException {
    return LogForReplicas.startInMemory(
        lifeCycle.options(), new UnitScanner(), System::currentTimeMillis, offset, HISTORY);
  }

  /** Writes dummy content to a base snapshot. */
  static BaseDraft write(BaseDraft draft, String content) throws IOException {
    draft.write(ByteBuffer.wrap(content.getBytes(StandardCharsets.US_ASCII)));
    return draft;
  }

  @Override
  public void close() throws IOException {
    ring.close();
    aof.close();
    stream.close();
    backlog.close();
    bytes.close();
  }
}
