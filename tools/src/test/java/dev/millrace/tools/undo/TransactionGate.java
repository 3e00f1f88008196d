package dev.millrace.tools.undo;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** A proxy that lets a test act between undo's comparison of a batch and its transaction. */
final class TransactionGate implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  /** Closes the connection if it throws. */
  @FunctionalInterface
  interface Action {
    void run() throws IOException;
  }

  static final Action CUT =
      () -> {
        throw new IOException("cut");
      };

  private final ServerSocket listener = new ServerSocket(0, 0, LOOPBACK);
  private final AtomicInteger transactionsLeft;
  private final Action action;

  /** Runs the action before the transaction with this number, counted from 1. */
  TransactionGate(int serverPort, int transaction, Action action) throws IOException {
    this.transactionsLeft = new AtomicInteger(transaction);
    this.action = action;
    Thread.ofPlatform().daemon().start(() -> acceptAll(serverPort));
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private void acceptAll(int serverPort) {
    try {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(LOOPBACK, serverPort);
        Thread.ofPlatform().daemon().start(() -> forward(client, server));
        Thread.ofPlatform().daemon().start(() -> forward(server, client));
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private void forward(Socket from, Socket to) {
    byte[] bytes = new byte[1 << 16];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
        if (new String(bytes, 0, count, StandardCharsets.ISO_8859_1).endsWith("\nMULTI\r\n")
            && transactionsLeft.decrementAndGet() == 0) {
          action.run();
        }
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException _) {
      // One side has closed its connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
