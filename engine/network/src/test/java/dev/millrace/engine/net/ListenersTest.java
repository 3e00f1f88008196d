package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.net.transport.TransportChoice;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests bind address selection and conflicts with other servers. */
@Timeout(60)
class ListenersTest {
  @TempDir Path directory;

  private static FakeExecutor serve(TransportChoice transport, int port, String bind)
      throws IOException {
    return new FakeExecutor(
        NetworkOptions.on(List.of(bind.split(" ")), port, 1).with(transport), 16, false);
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1 ::, 127.0.0.1 ::-only",
    ":: 127.0.0.2, ::-only 127.0.0.2",
    "127.0.0.1 -::*, 127.0.0.1 ::-only",
    "127.0.0.1 ::0, 127.0.0.1 ::-only",
    "* -::*, ::",
    "* ::1, 0.0.0.0 ::1",
    "::, ::-only",
    "-::* ::1, ::-only ::1"
  })
  void theIpv6WildcardShouldAcceptIpv4OnlyBesideTheIpv4Wildcard(String bind, String sockets)
      throws IOException {
    List<String> chosen = new ArrayList<>();
    for (BindName name : BindName.of(List.of(bind.split(" ")))) {
      String address = NetUtil.toAddressString(name.at(0).getAddress());
      chosen.add(name.isIpv6Only() ? address + "-only" : address);
    }
    assertThat(String.join(" ", chosen)).isEqualTo(sockets);
  }

  @ParameterizedTest
  @EnumSource
  void startupShouldFailIfAnOptionalAddressIsInUse(TransportChoice transport) throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.2"))) {
      assertThatThrownBy(() -> serve(transport, other.getLocalPort(), "-127.0.0.2 127.0.0.3"))
          .hasMessageContaining("127.0.0.2:" + other.getLocalPort());
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldReplaceOnlyStaleUnixSockets(TransportChoice transport) throws Exception {
    Path path = directory.resolve("s");
    UnixDomainSocketAddress address = UnixDomainSocketAddress.of(path);
    ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address).close();
    try (FakeExecutor first = FakeExecutor.on(transport)) {
      first.server.listenUnix(path, 0);
      try (FakeExecutor second = FakeExecutor.on(transport)) {
        assertThatThrownBy(() -> second.server.listenUnix(path, 0))
            .hasMessageEndingWith("another server listens on it");
      }
      SocketChannel.open(address).close();

      Files.delete(path);
      try (FakeExecutor successor = FakeExecutor.on(transport)) {
        successor.server.listenUnix(path, 0);
        first.server.stopListening();
        SocketChannel.open(address).close();
      }
    }
    assertThat(path).doesNotExist();
  }
}
