package dev.millrace.bench.servers;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Throttles the disk I/O of one server at a time through a preloaded library ({@code throttle.c}).
 * The limits and counters are shared through a memory-mapped file, laid out as {@code struct
 * volume}.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class ThrottledVolume implements AutoCloseable {
  private static final String SOURCE = "throttle.c";
  private static final int LIMITS_BYTES = 2 * Long.BYTES;
  private static final int DELAYED_FSYNCS_POSITION = 2 * Long.BYTES;
  private static final int LIMITED_BYTES_POSITION = 3 * Long.BYTES;
  private static final int STATE_BYTES = 5 * Long.BYTES;

  private final Path directory = ServerProcess.newDirectory("millrace-bench-volume-");
  private final Path library = directory.resolve("throttle.so");
  private final Path state = directory.resolve("state");

  /** Builds the library with this C compiler. */
  public ThrottledVolume(String compiler) throws IOException, InterruptedException {
    try {
      new CCompiler(compiler, "slow the volume", "gcc libc6-dev")
          .compile(ThrottledVolume.class, List.of(SOURCE), library, List.of("-shared", "-fPIC"));
    } catch (IOException | InterruptedException e) {
      close();
      throw e;
    }
  }

  /**
   * Resets the limits and the counters for the next server. Returns a command prefix that makes the
   * server preload the throttling library.
   */
  public List<String> prepare() throws IOException {
    // Delete the old file first, because truncating it would crash a process that still has it
    // mapped.
    Files.deleteIfExists(state);
    Files.write(state, new byte[STATE_BYTES]);
    return List.of("env", "LD_PRELOAD=" + library, "SLOW_VOLUME=" + state);
  }

  /** Slows the running server's volume from now on; 0 disables a limit. */
  public void throttle(long fsyncNanos, long bytesPerSecond) throws IOException {
    ByteBuffer limits = ByteBuffer.allocate(LIMITS_BYTES).order(ByteOrder.nativeOrder());
    limits.putLong(fsyncNanos).putLong(bytesPerSecond);
    Files.write(state, limits.array(), StandardOpenOption.WRITE);
  }

  /**
   * Returns how many of the server's fsyncs were delayed so far, including those still being
   * delayed.
   */
  public long delayedFsyncs() throws IOException {
    return counter(DELAYED_FSYNCS_POSITION);
  }

  /** Returns how many bytes the server has written while its bandwidth was throttled. */
  public long limitedBytes() throws IOException {
    return counter(LIMITED_BYTES_POSITION);
  }

  private long counter(int position) throws IOException {
    return ByteBuffer.wrap(Files.readAllBytes(state))
        .order(ByteOrder.nativeOrder())
        .getLong(position);
  }

  @Override
  public void close() {
    ServerProcess.delete(directory);
  }
}
