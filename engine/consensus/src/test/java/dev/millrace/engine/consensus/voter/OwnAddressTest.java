package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Test;

class OwnAddressTest {
  private static OwnAddress boundTo(String... bind) throws IOException {
    return new OwnAddress(
        List.of(bind),
        host -> {
          if (host.equals("stopped")) {
            throw new UnknownHostException(host);
          }
          return InetAddress.ofLiteral(host);
        });
  }

  @Test
  void shouldListenOnTheBindAddresses() throws IOException {
    assertThat(boundTo("127.0.0.1", "-stopped", "127.0.0.3").listening())
        .extracting(InetAddress::getHostAddress)
        .containsExactly("127.0.0.1", "127.0.0.3");
    assertThat(boundTo("*", "-::*").listening())
        .singleElement()
        .matches(InetAddress::isAnyLocalAddress);
    assertThat(boundTo("127.0.0.1", "::").listening())
        .noneMatch(InetAddress::isAnyLocalAddress)
        .contains(InetAddress.ofLiteral("127.0.0.1"));
  }

  @Test
  void shouldSkipUnresolvedNamesAndPreferABoundAddress() throws IOException {
    ReplicaOf self = new ReplicaOf("127.0.0.2", 7);
    List<ReplicaOf> voters =
        List.of(new ReplicaOf("stopped", 7), new ReplicaOf("127.0.0.1", 7), self);
    assertThat(boundTo("127.0.0.2").findIn(voters, List.of(0, 7))).isEqualTo(self);
  }

  @Test
  void shouldListUnresolvedHostNamesInTheError() {
    assertThatThrownBy(() -> boundTo("*").findIn(List.of(new ReplicaOf("stopped", 7)), List.of(7)))
        .hasMessageContaining("do not resolve: [stopped]");
  }
}
