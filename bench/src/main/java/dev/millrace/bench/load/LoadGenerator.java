package dev.millrace.bench.load;

import dev.millrace.bench.load.Traffic.Security;
import dev.millrace.bench.servers.CCompiler;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntUnaryOperator;

/**
 * Compiles the load generator ({@code load.c}), and writes the files that list which keys it
 * requests.
 *
 * <p>The generator is written in C for two reasons. It must use less CPU than the server, or it
 * becomes the bottleneck. Also, a JVM would run its JIT compiler during the measurements.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class LoadGenerator implements AutoCloseable {
  /** How the generator does its I/O. */
  public enum Io {
    /** Falls back to epoll where io_uring is not available. */
    IO_URING,
    /** Makes one system call for each send and each receive, as most client libraries do. */
    EPOLL
  }

  static final List<String> SOURCES =
      List.of("load.c", "failure.c", "histogram.c", "resp.c", "tls.c", "uring.c", "load.h");
  private static final int DRAWS_MIN = 1 << 20;
  private static final int FILL_CLIENTS = 4;
  private static final int FILL_BATCH_BYTES = 1 << 16;
  private static final int FILL_PIPELINE_MAX = 64;

  private final Path directory = ServerProcess.newDirectory("millrace-bench-load-");
  private final Path program = directory.resolve("load");
  private final Io io;

  /**
   * Compiles the generator.
   *
   * @param compiler the C compiler
   * @param withTls whether any load will use TLS, which needs OpenSSL's headers
   */
  public LoadGenerator(String compiler, Io io, boolean withTls)
      throws IOException, InterruptedException {
    this.io = io;
    new CCompiler(
            compiler, "build the load generator", "gcc libc6-dev" + (withTls ? " libssl-dev" : ""))
        .compile(
            LoadGenerator.class,
            SOURCES,
            program,
            withTls ? List.of("-lm", "-DWITH_TLS", "-lssl", "-lcrypto") : List.of("-lm"));
  }

  /** Writes a file of random key numbers, which a load cycles through. */
  public Path drawKeys(int keys, KeyDraw draw) throws IOException {
    return keyFile("drawn", Math.max(DRAWS_MIN, 2 * keys), _ -> (int) draw.next());
  }

  /** Connects the clients to a local port. */
  public NativeLoad connect(int port, Traffic traffic, Path keys) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                program.toString(),
                Integer.toString(port),
                traffic.security().name().toLowerCase(Locale.ROOT),
                io.name().toLowerCase(Locale.ROOT),
                Integer.toString(traffic.clients()),
                Integer.toString(traffic.pipeline()),
                Integer.toString(traffic.valueBytes()),
                keys.toString()));
    command.addAll(traffic.form().requests());
    return new NativeLoad(command);
  }

  /**
   * Fills the server with the given number of keys, using the values that this generator's GETs
   * expect.
   */
  public void fill(int port, int keys, int valueBytes) throws IOException, InterruptedException {
    int pipeline = Math.clamp(FILL_BATCH_BYTES / (valueBytes + 1), 1, FILL_PIPELINE_MAX);
    Traffic sets = new Traffic(Form.SET, FILL_CLIENTS, pipeline, valueBytes, Security.PLAIN);
    try (Load load = connect(port, sets, keyFile("all", keys, i -> i))) {
      load.run(Long.MAX_VALUE, keys);
    }
  }

  private Path keyFile(String name, int count, IntUnaryOperator key) throws IOException {
    ByteBuffer numbers = ByteBuffer.allocate(count * Integer.BYTES).order(ByteOrder.nativeOrder());
    for (int i = 0; i < count; i++) {
      numbers.putInt(key.applyAsInt(i));
    }
    Path file = directory.resolve(name);
    // Delete the old file first, because truncating it would crash a process that still has it
    // mapped.
    Files.deleteIfExists(file);
    return Files.write(file, numbers.array());
  }

  @Override
  public void close() {
    ServerProcess.delete(directory);
  }
}
