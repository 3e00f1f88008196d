package dev.millrace.engine.web;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.process.ServerProcess;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpListenerTest {
  private static final int CONNECTIONS_MAX = 4;
  private static final Duration FOREVER = Duration.ofHours(1);
  private static final Response FINE = Response.line(HttpResponseStatus.OK, "fine");

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final InetSocketAddress address =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), ServerProcess.freePort());
  private final List<Socket> sockets = new ArrayList<>();
  private final CompletableFuture<Response> slow = new CompletableFuture<>();
  private final CountDownLatch slowRequested = new CountDownLatch(1);

  @AfterEach
  void stop() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  private void listen(Duration lifetime) throws IOException {
    new HttpListener(request -> respond(request.uri()), CONNECTIONS_MAX, lifetime)
        .bind(loop, address);
  }

  private CompletableFuture<Response> respond(String path) {
    if (path.equals("/slow")) {
      slowRequested.countDown();
      return slow;
    }
    return CompletableFuture.completedFuture(FINE);
  }

  private Socket send(String request) throws IOException {
    Socket socket = new Socket(address.getAddress(), address.getPort());
    sockets.add(socket);
    socket.getOutputStream().write(request.getBytes(US_ASCII));
    return socket;
  }

  /** Reads until EOF. Returns an empty string if the server resets the connection. */
  private static String readToEnd(Socket socket) throws IOException {
    try {
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    } catch (SocketException reset) {
      return "";
    }
  }

  @Test
  void l7_shouldEvictOnlyStalledConnectionsAtTheConnectionLimit() throws Exception {
    listen(FOREVER);
    Socket waiting = send("GET /slow HTTP/1.1\r\n\r\n");
    slowRequested.await();
    Socket oldest = send("GET / HTTP/1.1\r\n");
    for (int i = 0; i < 3 * CONNECTIONS_MAX; i++) {
      send("GET / HTTP/1.1\r\n");
    }

    assertThat(readToEnd(send("GET / HTTP/1.1\r\n\r\n"))).endsWith("fine\n");
    assertThat(readToEnd(oldest)).isEmpty();
    slow.complete(FINE);
    assertThat(readToEnd(waiting)).endsWith("fine\n");
  }

  @Test
  void shouldCloseAConnectionAtTheEndOfItsLifetime() throws IOException {
    listen(Duration.ofMillis(50));

    assertThat(readToEnd(send(""))).isEmpty();
  }

  @Test
  void l7_shouldRefuseOversizedAndMalformedRequests() throws IOException {
    listen(FOREVER);

    assertThat(readToEnd(send("GET /" + "a".repeat(5000) + " HTTP/1.1\r\n\r\n")))
        .startsWith("HTTP/1.1 414");
    assertThat(readToEnd(send("GET / HTTP/1.1\r\nA: " + "a".repeat(32 * 1024) + "\r\n\r\n")))
        .startsWith("HTTP/1.1 431");
    assertThat(readToEnd(send("SET key value\r\n"))).startsWith("HTTP/1.1 400");
    String endlessBody = "GET /slow HTTP/1.1\r\nContent-Length: 999999999\r\n\r\n";
    assertThat(readToEnd(send(endlessBody + "a".repeat(64 * 1024)))).isEmpty();
  }

  @Test
  void shouldRespondOnAHalfClosedConnection() throws Exception {
    listen(FOREVER);
    Socket client = send("GET /slow HTTP/1.0\r\n\r\n");
    client.shutdownOutput();
    slowRequested.await();

    assertThat(readToEnd(send("HEAD / HTTP/1.1\r\n\r\n")))
        .contains("Content-Length: 5")
        .endsWith("\r\n\r\n");
    slow.complete(FINE);
    assertThat(readToEnd(client)).endsWith("fine\n");
  }
}
