package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests clients that send commands and disconnect without reading the replies. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
@Tag("server")
class HangUpTest {
  private static final int CLIENTS = 200;

  @Test
  void shouldExecuteCommandsSentBeforeADisconnect() throws Exception {
    try (InProcessServer server = InProcessServer.start()) {
      for (int i = 0; i < CLIENTS; i++) {
        sendAndHangUp(server.port(), "INCR calls\r\nSET a" + i + " 1\r\nSET b" + i + " 1\r\n");
      }
      awaitCalls(server, CLIENTS);
      assertThat(server.client().call("DBSIZE")).isEqualTo(2L * CLIENTS + 1);
    }
  }

  @Test
  void shouldExecuteCommandsSentBeforeAProtocolError() throws Exception {
    try (InProcessServer server = InProcessServer.start()) {
      for (int i = 0; i < CLIENTS; i++) {
        sendAndHangUp(server.port(), "INCR calls\r\n*1\r\nthis is no length\r\n");
      }
      awaitCalls(server, CLIENTS);
    }
  }

  private static void sendAndHangUp(int port, String commands) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(commands.getBytes(StandardCharsets.US_ASCII));
    }
  }

  private static void awaitCalls(Peer server, int expected) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
    String calls = server.client().text("GET", "calls");
    while (!Integer.toString(expected).equals(calls) && System.nanoTime() < deadline) {
      Thread.sleep(5);
      calls = server.client().text("GET", "calls");
    }
    assertThat(calls).isEqualTo(Integer.toString(expected));
  }
}
