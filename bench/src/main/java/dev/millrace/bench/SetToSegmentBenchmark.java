package dev.millrace.bench;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.config.ConfigFileException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures one {@code SET … EX} from the socket's buffer to the segment, by the size of its value.
 * The reply leaves once the command is written to the AOF. Results include the client's time.
 */
@SuppressWarnings("NullAway.Init")
public class SetToSegmentBenchmark extends Microbenchmark {
  private static final byte[] OK = "+OK\r\n".getBytes(StandardCharsets.US_ASCII);

  /** The length of the value. */
  @Param({"100", "4096", "16384", "200000", "2000000"})
  public int valueBytes;

  private final byte[] reply = new byte[OK.length];
  private byte[] request;
  private ServerInProcess server;
  private Socket socket;

  /** Starts the server, and encodes the request. */
  @Setup
  public void start() throws IOException, ConfigFileException {
    request =
        RequestWriter.encode(
            StandardCharsets.US_ASCII, List.of("SET", "key", "v".repeat(valueBytes), "EX", "300"));
    server = new ServerInProcess("--warm-up", "no");
    socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket.setTcpNoDelay(true);
  }

  /** Sends the request, and waits for its reply. */
  @Benchmark
  public void set() throws IOException {
    socket.getOutputStream().write(request);
    if (socket.getInputStream().readNBytes(reply, 0, reply.length) < reply.length
        || !Arrays.equals(reply, OK)) {
      throw new IOException("the server did not accept the SET");
    }
  }

  /** Stops the server. */
  @TearDown
  public void stop() throws IOException, InterruptedException {
    socket.close();
    server.stop();
  }
}
