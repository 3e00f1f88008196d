package dev.millrace.bench;

import dev.millrace.bench.load.ReplyCounter;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.engine.changes.ChangesPlugin;
import dev.millrace.engine.config.ConfigFileException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures XREAD of the change stream, from the AOF to a client on loopback. Results are per change
 * and include the client's time.
 */
@OperationsPerInvocation(ChangeStreamBenchmark.PAGE)
@SuppressWarnings("NullAway.Init")
public class ChangeStreamBenchmark extends Microbenchmark {
  static final int PAGE = 1000;
  private static final int PAGES = 16;

  @Param({"16", "1000"})
  public int valueBytes;

  private final byte[][] reads = new byte[PAGES][];
  private final byte[] replies = new byte[1 << 18];
  private final ReplyCounter counter = new ReplyCounter();
  private int page;
  private ServerInProcess server;
  private Socket socket;

  /** Starts the server and writes the changes. */
  @Setup
  public void start() throws IOException, ConfigFileException {
    server = new ServerInProcess(List.of(new ChangesPlugin()), "--change-stream-key", "changes");
    PlainClient client = server.client();
    String set = PlainClient.command("SET", Requests.key(1), "v".repeat(valueBytes));
    for (int i = 0; i < PAGES; i++) {
      String after = Long.toString(client.info("replication", "master_repl_offset"));
      reads[i] =
          PlainClient.command("XREAD", "COUNT", Integer.toString(PAGE), "STREAMS", "changes", after)
              .getBytes(StandardCharsets.US_ASCII);
      List<String> _ = client.pipeline(Collections.nCopies(PAGE, set));
    }
    socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    exchange("WAITAOF 1 0 0\r\n".getBytes(StandardCharsets.US_ASCII));
  }

  /** Reads the next page. */
  @Benchmark
  public void read() throws IOException {
    page = (page + 1) % PAGES;
    exchange(reads[page]);
  }

  private void exchange(byte[] request) throws IOException {
    socket.getOutputStream().write(request);
    for (int received = 0; received == 0; ) {
      received = counter.count(ByteBuffer.wrap(replies, 0, socket.getInputStream().read(replies)));
    }
  }

  /** Stops the server. */
  @TearDown
  public void stop() throws IOException, InterruptedException {
    socket.close();
    server.stop();
  }
}
