package dev.millrace.bench;

import dev.millrace.engine.memory.Region;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the write path for 28 MB of SET commands. Each command goes from the executor through
 * the backlog, the ring and the journal to the segment file. Each iteration starts with an empty
 * directory. Results are per command (a "record").
 *
 * <p>There are three baselines. Two use a plain {@link FileChannel} on the same thread, with either
 * 1 or 64 records per write. The third appends each record to a Chronicle Queue.
 */
@BenchmarkMode(Mode.SingleShotTime)
@Warmup(iterations = 8)
@Measurement(iterations = 12)
@SuppressWarnings("NullAway.Init")
public class SegmentAppendBenchmark extends Microbenchmark {
  private static final int RECORDS = 1 << 18;
  private static final int ROUND = 64;

  /** The point at which timing stops. */
  public enum End {
    /** The bytes are in the OS page cache. */
    WRITTEN,
    /** The bytes are fsynced. */
    DURABLE
  }

  /** The command that every benchmark writes. */
  @State(Scope.Thread)
  public static class Command {
    /** The point at which timing stops. */
    @Param({"WRITTEN", "DURABLE"})
    public End end;

    private Region bytes;

    /** Encodes the command off-heap. */
    @Setup
    public void prepare() {
      bytes = Requests.offHeap(Requests.set(42));
    }

    /** Frees the command's memory. */
    @TearDown
    public void close() {
      bytes.close();
    }
  }

  /** Millrace's write path. */
  @State(Scope.Thread)
  public static class Ours {
    private DiskStream stream;

    /** Creates an empty AOF. */
    @Setup(Level.Iteration)
    public void open() throws IOException {
      stream = new DiskStream(0);
    }

    /** Deletes the AOF. */
    @TearDown(Level.Iteration)
    public void close() throws IOException {
      stream.close();
    }
  }

  /** The plain file baseline. */
  @State(Scope.Thread)
  public static class PlainFile {
    private Path directory;
    private FileChannel channel;
    private ByteBuffer round;

    /** Creates an empty file. */
    @Setup(Level.Iteration)
    public void open(Command command) throws IOException {
      directory = ServerProcess.newDirectory("millrace-bench-");
      channel =
          FileChannel.open(
              directory.resolve("plain"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      round = ByteBuffer.allocateDirect((int) command.bytes.bytes() * ROUND);
    }

    /** Writes all records, so many in each system call. */
    long write(Command command, int recordsPerWrite) throws IOException {
      ByteBuffer bytes = command.bytes.view();
      for (int i = 0; i < RECORDS; i += recordsPerWrite) {
        for (int record = 0; record < recordsPerWrite; record++) {
          round.put(bytes.rewind());
        }
        round.flip();
        while (round.hasRemaining()) {
          channel.write(round);
        }
        round.clear();
      }
      if (command.end == End.DURABLE) {
        channel.force(false);
      }
      return channel.position();
    }

    /** Deletes the file. */
    @TearDown(Level.Iteration)
    public void close() throws IOException {
      channel.close();
      ServerProcess.delete(directory);
    }
  }

  /** The Chronicle Queue baseline. */
  @State(Scope.Thread)
  public static class Chronicle {
    private Path directory;
    private ChronicleQueue queue;
    private ExcerptAppender appender;
    private Bytes<?> excerpt;

    /** Creates an empty queue. */
    @Setup(Level.Iteration)
    public void open() {
      directory = ServerProcess.newDirectory("millrace-bench-");
      queue =
          SingleChronicleQueueBuilder.single(directory.toFile())
              .rollCycle(RollCycles.FAST_DAILY)
              .build();
      appender = queue.createAppender();
      excerpt = Bytes.allocateDirect(Requests.set(42));
    }

    /** Deletes the queue. */
    @TearDown(Level.Iteration)
    public void close() {
      excerpt.releaseLast();
      appender.close();
      queue.close();
      ServerProcess.delete(directory);
    }
  }

  /** Appends through the backlog, the ring and the journal. */
  @Benchmark
  @OperationsPerInvocation(RECORDS)
  public long journal(Command command, Ours ours) {
    DiskStream stream = ours.stream;
    for (int i = 0; i < RECORDS; i++) {
      stream.append(command.bytes.address(), command.bytes.bytes());
      if (i % ROUND == ROUND - 1) {
        stream.publish();
      }
    }
    if (command.end == End.DURABLE) {
      stream.awaitDurable();
    } else {
      stream.awaitWritten();
    }
    return stream.log().writtenOffset();
  }

  /** Baseline: one write per record. */
  @Benchmark
  @OperationsPerInvocation(RECORDS)
  public long fileChannel(Command command, PlainFile file) throws IOException {
    return file.write(command, 1);
  }

  /** Baseline: one write per 64 records. */
  @Benchmark
  @OperationsPerInvocation(RECORDS)
  public long fileChannelByRound(Command command, PlainFile file) throws IOException {
    return file.write(command, ROUND);
  }

  /** Baseline: appends each record to a Chronicle Queue as a separate entry. */
  @Benchmark
  @OperationsPerInvocation(RECORDS)
  public long chronicleQueue(Command command, Chronicle chronicle) {
    for (int i = 0; i < RECORDS; i++) {
      chronicle.appender.writeBytes(chronicle.excerpt);
    }
    if (command.end == End.DURABLE) {
      chronicle.appender.sync();
    }
    return chronicle.appender.lastIndexAppended();
  }
}
