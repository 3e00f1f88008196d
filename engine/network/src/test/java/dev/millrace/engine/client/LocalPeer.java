package dev.millrace.engine.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A loopback listener that lets a test act as the server side of a connection. */
final class LocalPeer implements AutoCloseable {
  static final int TIMEOUT_MILLIS = 30_000;

  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());

  LocalPeer() throws IOException {
    listener.setSoTimeout(TIMEOUT_MILLIS);
  }

  Endpoint endpoint() {
    return new Endpoint(
        new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort()), TIMEOUT_MILLIS);
  }

  Socket accept() throws IOException {
    Socket accepted = listener.accept();
    accepted.setSoTimeout(TIMEOUT_MILLIS);
    return accepted;
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
