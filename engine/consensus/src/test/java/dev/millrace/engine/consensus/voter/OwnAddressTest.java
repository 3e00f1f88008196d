package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OwnAddressTest {
  /** Both names resolve to this machine, as after a pod has taken over another pod's address. */
  private static final List<ReplicaOf> STALE_NAMES =
      List.of(new ReplicaOf("voter-0", 7), new ReplicaOf("voter-1", 7));

  private static OwnAddress boundTo(String... bind) throws IOException {
    return new OwnAddress(
        List.of(bind),
        host -> {
          if (host.equals("stopped")) {
            throw new UnknownHostException(host);
          }
          return InetAddress.ofLiteral(host.startsWith("voter-") ? "127.0.0.1" : host);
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
    assertThat(boundTo("127.0.0.2").findIn(voters, List.of(0, 7), List.of())).isEqualTo(self);
  }

  @Test
  void theFirstListedOwnNameShouldDecideAmongNamesThatLeadHere() throws IOException {
    assertThat(boundTo("*").findIn(STALE_NAMES, List.of(7), List.of("", "Voter-1", "voter-0")))
        .isEqualTo(STALE_NAMES.getLast());
  }

  @ParameterizedTest
  @CsvSource({"*, ''", "*, unlisted", "127.0.0.2, ''"})
  void shouldNotGuessAmongNamesThatLeadHere(String bind, String announced) {
    assertThatThrownBy(() -> boundTo(bind).findIn(STALE_NAMES, List.of(7), List.of(announced)))
        .hasMessageContainingAll("[voter-0:7, voter-1:7]", "replica-announce-ip");
  }

  @ParameterizedTest
  @ValueSource(strings = {"stopped", "192.0.2.1"})
  void shouldNotTakeAnotherNameWhileItsOwnDoesNotLeadHere(String own) {
    List<ReplicaOf> voters = List.of(STALE_NAMES.getFirst(), new ReplicaOf(own, 7));
    assertThatThrownBy(() -> boundTo("*").findIn(voters, List.of(7), List.of(own)))
        .hasMessageStartingWith("this voter is " + own + ":7, but that name does not lead");
  }

  @Test
  void shouldListUnresolvedHostNamesInTheError() {
    assertThatThrownBy(
            () -> boundTo("*").findIn(List.of(new ReplicaOf("stopped", 7)), List.of(7), List.of()))
        .hasMessageContaining("do not resolve: [stopped]");
  }
}
