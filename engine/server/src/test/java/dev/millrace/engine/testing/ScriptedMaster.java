package dev.millrace.engine.testing;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;

/**
 * A fake master whose behaviour the test defines with a queue of scripts. Each new connection takes
 * the next script, which runs until the replica disconnects. If no script is left, the master
 * closes the connection.
 *
 * <p>A replica may open a second connection just to ask for the master's offset ({@code REPLCONF
 * position}). The master closes such a connection without using a script.
 *
 * <p>Threads: one acceptor and one per connection. The test's thread adds scripts and reads the
 * received commands.
 */
public final class ScriptedMaster implements AutoCloseable {
  /** The master's side of one connection. An exception closes the connection. */
  @FunctionalInterface
  public interface Script {
    void serve(Link link) throws IOException, InterruptedException;
  }

  /** One connection of a replica. */
  public static final class Link {
    private final Socket socket;
    private final InputStream in;
    private final List<String> received;

    Link(Socket socket, List<String> received) throws IOException {
      this(socket, new BufferedInputStream(socket.getInputStream()), received);
    }

    private Link(Socket socket, InputStream in, List<String> received) {
      this.socket = socket;
      this.in = in;
      this.received = received;
    }

    /**
     * Performs the handshake: replies to PING, REPLCONF and HELLO, and rejects INFO. Returns the
     * PSYNC or SYNC command that follows.
     */
    public String handshake() throws IOException {
      return handshake("*2\r\n$6\r\nserver\r\n$5\r\nredis\r\n");
    }

    /** Performs the handshake with a custom reply to HELLO. */
    public String handshake(String hello) throws IOException {
      while (true) {
        String command = command();
        if (command.startsWith("PING")) {
          send("+PONG\r\n");
        } else if (command.startsWith("HELLO")) {
          send(hello);
        } else if (command.startsWith("INFO")) {
          send("-NOPERM this user has no permissions to run the 'info' command\r\n");
        } else if (!command.startsWith("REPLCONF")) {
          return command;
        } else if (!command.startsWith("REPLCONF ACK")) {
          send("+OK\r\n");
        }
      }
    }

    /**
     * Returns whether the replica opened this connection just to ask for the master's offset
     * ({@code REPLCONF position}). Peeks at the first command without consuming it.
     */
    private boolean isProbe() throws IOException {
      in.mark(4096);
      Link ahead = new Link(socket, in, new ArrayList<>());
      boolean isProbe = ahead.command().startsWith("REPLCONF position");
      in.reset();
      return isProbe;
    }

    /** Reads the next command, with its arguments joined by spaces. */
    public String command() throws IOException {
      String line = line();
      while (line.isEmpty()) {
        // A replica that is busy loading sends an empty line now and then.
        line = line();
      }
      List<String> words = new ArrayList<>();
      if (!line.startsWith("*")) {
        words.add(line);
      } else {
        int count = Integer.parseInt(line.substring(1));
        for (int i = 0; i < count; i++) {
          int length = Integer.parseInt(line().substring(1));
          words.add(new String(in.readNBytes(length), StandardCharsets.UTF_8));
          line();
        }
      }
      String command = String.join(" ", words);
      received.add(command);
      return command;
    }

    private String line() throws IOException {
      StringBuilder line = new StringBuilder();
      for (int next = in.read(); next != '\n'; next = in.read()) {
        if (next < 0) {
          throw new EOFException("the replica hung up");
        }
        if (next != '\r') {
          line.append((char) next);
        }
      }
      return line.toString();
    }

    public void send(String text) throws IOException {
      send(text.getBytes(StandardCharsets.UTF_8));
    }

    public void send(byte[] bytes) throws IOException {
      socket.getOutputStream().write(bytes);
      socket.getOutputStream().flush();
    }

    /** Sends an RDB with a bulk length prefix. */
    public void sendDataset(byte[] rdb) throws IOException {
      send("$" + rdb.length + "\r\n");
      send(rdb);
    }

    /** Reads commands until the replica disconnects. */
    public void readUntilClosed() throws IOException {
      while (true) {
        command();
      }
    }
  }

  private final String address;
  private final ThreadFactory threads;
  private final ServerSocket serverSocket;
  private final Queue<Script> scripts = new ConcurrentLinkedQueue<>();
  private final List<String> received = new CopyOnWriteArrayList<>();
  private final Thread thread;
  private final List<Socket> open = new CopyOnWriteArrayList<>();
  private final List<Thread> serving = new CopyOnWriteArrayList<>();

  /** Starts a master that listens at this IP address. */
  public ScriptedMaster(
      String address, ServerSocket serverSocket, ThreadFactory threads, Script... scripts) {
    this.address = address;
    this.serverSocket = serverSocket;
    this.threads = threads;
    then(scripts);
    thread = threads.newThread(this::serve);
    thread.start();
  }

  /** Starts a master. Each script serves one connection. */
  public static ScriptedMaster start(Script... scripts) {
    try {
      return new ScriptedMaster(
          "127.0.0.1",
          new ServerSocket(0, 16, InetAddress.getLoopbackAddress()),
          Thread.ofPlatform().daemon().name("scripted").factory(),
          scripts);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * A script that serves a full sync with the given replication ID and offset, and then stays idle.
   */
  public static Script fullSync(String id, long offset, byte[] rdb) {
    return link -> {
      link.handshake();
      link.send("+FULLRESYNC " + id + " " + offset + "\r\n");
      link.sendDataset(rdb);
      link.readUntilClosed();
    };
  }

  /** Adds scripts for further connections. */
  public void then(Script... more) {
    scripts.addAll(List.of(more));
  }

  public String address() {
    return address;
  }

  /** The listening port. In a simulation, use {@code Host.PORT} instead. */
  public int port() {
    return serverSocket.getLocalPort();
  }

  /** All commands received so far. */
  public List<String> received() {
    return List.copyOf(received);
  }

  /** The SYNC and PSYNC commands received so far. */
  public List<String> syncRequests() {
    return received().stream().filter(each -> each.contains("SYNC")).toList();
  }

  private void serve() {
    while (!serverSocket.isClosed()) {
      try {
        Socket socket = serverSocket.accept();
        open.add(socket);
        serving.add(threads.newThread(() -> serve(socket)));
        serving.getLast().start();
      } catch (IOException e) {
        // The test is over.
      }
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      Link link = new Link(socket, received);
      Script script = link.isProbe() ? null : scripts.poll();
      if (script == null) {
        return;
      }
      script.serve(link);
      // Drain the input first. Otherwise closing sends a TCP reset, and the replica loses any
      // unread data.
      socket.shutdownOutput();
      long _ = socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // The replica hung up, or the test is over.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    try {
      serverSocket.close();
      thread.join();
      for (Socket socket : open) {
        socket.close();
      }
      for (Thread each : serving) {
        each.interrupt();
        each.join();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
