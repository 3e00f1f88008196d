package dev.millrace.tools.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An HTTP proxy on loopback that injects faults. It does not modify the headers covered by the S3
 * signature.
 */
public final class FaultyProxy implements AutoCloseable {
  /** The fault injected into a request. */
  public enum Fault {
    NONE,
    /** The request gets a 503 and does not reach the store. */
    UNAVAILABLE,
    /** The request takes effect, but the connection closes without a reply. */
    DROP_REPLY,
    /** The request takes effect, but the reply is truncated. */
    CUT_REPLY,
    /** The request takes effect, but the reply arrives at ten bytes per second. */
    TRICKLE,
    /** The request body is never read, and there is no reply. */
    STALL;

    /**
     * Returns a random fault in {@code percent} out of 100 calls on average, and otherwise NONE.
     * Never returns TRICKLE or STALL, which make the client wait.
     */
    public static Fault quickOrNone(SplittableRandom random, int percent) {
      return random.nextInt(100) < percent
          ? List.of(UNAVAILABLE, DROP_REPLY, CUT_REPLY).get(random.nextInt(3))
          : NONE;
    }
  }

  private static final Pattern LENGTH = Pattern.compile("(?i)\r\nContent-Length: *(\\d+)");
  private static final Pattern EXPECT = Pattern.compile("(?i)\r\nExpect:[^\r]*");

  private final int targetPort;
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Deque<Fault> next = new ArrayDeque<>();
  private final AtomicInteger injected = new AtomicInteger();
  private Supplier<Fault> otherwise = () -> Fault.NONE;

  /** Starts a proxy on a free port that forwards to {@code targetPort} on loopback. */
  public FaultyProxy(int targetPort) throws IOException {
    this.targetPort = targetPort;
    threads.execute(this::accept);
  }

  /** The proxy's URL. */
  public String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  /** Queues faults for the next requests, one per request. */
  public synchronized void next(Fault... faults) {
    next.addAll(List.of(faults));
  }

  /**
   * Sets a supplier that chooses the fault for each request. Faults queued with {@link #next} take
   * precedence. The supplier is called by one thread at a time.
   */
  public synchronized void otherwise(Supplier<Fault> faults) {
    otherwise = faults;
  }

  /** How many requests have had a fault. */
  public int injected() {
    return injected.get();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    threads.shutdownNow();
  }

  private synchronized Fault choose() {
    Fault fault = next.isEmpty() ? otherwise.get() : next.remove();
    injected.addAndGet(fault == Fault.NONE ? 0 : 1);
    return fault;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        threads.execute(() -> {
          try (client) {
            relay(new BufferedInputStream(client.getInputStream()), client.getOutputStream());
          } catch (IOException | InterruptedException _) {
            // The client gave up, or the proxy was closed.
          }
        });
      }
    } catch (IOException _) {
      // The proxy was closed.
    }
  }

  private void relay(InputStream in, OutputStream out) throws IOException, InterruptedException {
    String head = readHead(in);
    Fault fault = choose();
    if (EXPECT.matcher(head).find()) {
      out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(ISO_8859_1));
    }
    if (fault == Fault.STALL) {
      Thread.sleep(Long.MAX_VALUE);
    }
    byte[] body = readBody(head, in);
    byte[] reply =
        fault == Fault.UNAVAILABLE
            ? "HTTP/1.1 503 Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
                .getBytes(ISO_8859_1)
            : forward(head, body);
    switch (fault) {
      case DROP_REPLY -> {}
      case CUT_REPLY -> out.write(reply, 0, reply.length > 2000 ? reply.length / 2 : 8);
      case TRICKLE -> {
        out.write(reply, 0, reply.length / 2);
        for (int i = reply.length / 2; i < reply.length; i++) {
          out.write(reply[i]);
          Thread.sleep(100);
        }
      }
      default -> out.write(reply);
    }
  }

  private byte[] forward(String head, byte[] body) throws IOException {
    try (Socket store = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
      store.setTcpNoDelay(true);
      store
          .getOutputStream()
          .write(closing(EXPECT.matcher(head).replaceAll("")).getBytes(ISO_8859_1));
      store.getOutputStream().write(body);
      InputStream in = new BufferedInputStream(store.getInputStream());
      // Do not wait for the end of the stream: SeaweedFS occasionally leaves the connection open.
      String replyHead = readHead(in);
      byte[] replyBody = head.startsWith("HEAD ") ? new byte[0] : readBody(replyHead, in);
      return (closing(replyHead) + new String(replyBody, ISO_8859_1)).getBytes(ISO_8859_1);
    }
  }

  private static String closing(String head) {
    return head.replaceAll("(?i)\r\nConnection:[^\r]*", "")
        .replaceFirst("\r\n", "\r\nConnection: close\r\n");
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int character = in.read();
      if (character < 0) {
        throw new EOFException();
      }
      head.append((char) character);
    }
    return head.toString();
  }

  /** Neither the S3 client nor SeaweedFS uses chunked encoding. */
  private static byte[] readBody(String head, InputStream in) throws IOException {
    Matcher length = LENGTH.matcher(head);
    return in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
  }
}
