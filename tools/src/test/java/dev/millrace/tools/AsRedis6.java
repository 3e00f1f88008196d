package dev.millrace.tools;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.engine.testing.Peer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A proxy through which a Redis 7.0 names itself 6.2, which only the long tier has. */
public final class AsRedis6 implements AutoCloseable {
  private final InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
  private final ServerSocket listener = new ServerSocket(0, 16, loopback);

  /** Starts to accept connections. */
  public AsRedis6(Peer redis) throws IOException {
    Thread.ofVirtual().start(() -> accept(redis.port()));
  }

  /** The proxy's HOST:PORT. */
  public String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private void accept(int port) {
    try {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(loopback, port);
        Thread.ofVirtual().start(() -> forward(client, server));
        Thread.ofVirtual().start(() -> forward(server, client));
      }
    } catch (IOException _) {
      // The proxy was closed.
    }
  }

  private static void forward(Socket from, Socket to) {
    byte[] buffer = new byte[64 << 10];
    try (from;
        to) {
      for (int n = from.getInputStream().read(buffer);
          n > 0;
          n = from.getInputStream().read(buffer)) {
        String text = new String(buffer, 0, n, ISO_8859_1);
        to.getOutputStream()
            .write(text.replace("redis_version:7.0", "redis_version:6.2").getBytes(ISO_8859_1));
      }
    } catch (IOException _) {
      // One end has closed its connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
