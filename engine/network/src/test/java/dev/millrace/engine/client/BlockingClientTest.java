package dev.millrace.engine.client;

import static dev.millrace.engine.client.LocalPeer.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.net.SocketLayer;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class BlockingClientTest {
  private static final Transport PLAIN = Transport.plain(64);

  private static BlockingClient connect(LocalPeer peer, Transport transport) throws IOException {
    return BlockingClient.connect(peer.endpoint(), transport, "the peer", ReplyLimits.SMALL);
  }

  @Test
  void shouldSendCommandsAndReadTheirReplies() throws IOException {
    try (LocalPeer peer = new LocalPeer();
        BlockingClient client = connect(peer, PLAIN.withReadTimeout(LocalPeer.TIMEOUT_MILLIS));
        Socket server = peer.accept()) {
      client.requests().command(StandardCharsets.UTF_8, List.of("GET", "\u00e9"));
      client.requests().flush();
      byte[] expected = bytes("*2\r\n$3\r\nGET\r\n$2\r\n\u00e9\r\n");
      assertThat(server.getInputStream().readNBytes(expected.length)).isEqualTo(expected);
      server.getOutputStream().write(bytes("+OK\r\n"));
      assertThat(client.replies().read()).isEqualTo(new Reply.Status("OK"));
      assertThat(client.localAddress()).isEqualTo(server.getRemoteSocketAddress());
    }
  }

  @Test
  void shouldTimeOutWhenTheServerIsSilent() throws IOException {
    try (LocalPeer peer = new LocalPeer();
        BlockingClient client = connect(peer, PLAIN.withReadTimeout(1))) {
      assertThatThrownBy(client.replies()::read).isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void shouldApplyAChangedTimeoutToAReadInProgress() throws IOException {
    AtomicInteger polls = new AtomicInteger();
    Transport transport =
        PLAIN.withReadTimeout(() -> polls.incrementAndGet() < 4 ? Long.MAX_VALUE : 0, 1);
    try (LocalPeer peer = new LocalPeer();
        BlockingClient client = connect(peer, transport)) {
      assertThatThrownBy(client.replies()::read).isInstanceOf(SocketTimeoutException.class);
      assertThat(polls).hasValue(4);
    }
  }

  @Test
  void aHandshakeShouldHaveTheWholeTimeoutAndNotOnlyOnePoll() throws IOException {
    AtomicInteger handshakeMillis = new AtomicInteger();
    SocketLayer layer =
        connected -> {
          handshakeMillis.set(connected.getSoTimeout());
          return connected;
        };
    try (LocalPeer peer = new LocalPeer();
        BlockingClient _ =
            connect(peer, Transport.over(layer, 64).withReadTimeout(() -> 60_000, 500))) {
      assertThat(handshakeMillis).hasValue(60_000);
    }
  }

  @Test
  void shouldCloseTheSocketWhenTheHandshakeFails() throws IOException {
    Transport untrusted =
        Transport.over(
            connected -> {
              throw new IOException("untrusted");
            },
            64);
    try (LocalPeer peer = new LocalPeer()) {
      assertThatThrownBy(() -> connect(peer, untrusted)).hasMessage("untrusted");
      try (Socket server = peer.accept()) {
        assertThat(server.getInputStream().read()).isEqualTo(-1);
      }
    }
  }
}
