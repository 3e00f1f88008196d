package dev.millrace.bench;

import dev.millrace.bench.load.ReplyCounter;
import dev.millrace.engine.config.ConfigFileException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures commands end to end through the event loop, the Disruptor, the executor and the AOF, in
 * pipelines of 128 over loopback. Results are per command and include the client's time.
 */
@OperationsPerInvocation(CommandBenchmark.PIPELINE)
@SuppressWarnings("NullAway.Init")
public class CommandBenchmark extends Microbenchmark {
  static final int PIPELINE = 128;

  private final byte[] sets = Requests.pipeline(Requests::set, PIPELINE);
  private final byte[] gets = Requests.pipeline(Requests::get, PIPELINE);
  private final byte[] replies = new byte[1 << 16];
  private final ReplyCounter counter = new ReplyCounter();
  private ServerInProcess server;
  private Socket socket;

  /** Starts the server and sets the keys. */
  @Setup
  public void start() throws IOException, ConfigFileException {
    server = new ServerInProcess();
    socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket.setTcpNoDelay(true);
    set();
  }

  /** SET of 64 bytes. */
  @Benchmark
  public void set() throws IOException {
    exchange(sets);
  }

  /** GET of 64 bytes. */
  @Benchmark
  public void get() throws IOException {
    exchange(gets);
  }

  private void exchange(byte[] requests) throws IOException {
    socket.getOutputStream().write(requests);
    for (int received = 0; received < PIPELINE; ) {
      received += counter.count(ByteBuffer.wrap(replies, 0, socket.getInputStream().read(replies)));
    }
  }

  /** Stops the server. */
  @TearDown
  public void stop() throws IOException, InterruptedException {
    socket.close();
    server.stop();
  }
}
