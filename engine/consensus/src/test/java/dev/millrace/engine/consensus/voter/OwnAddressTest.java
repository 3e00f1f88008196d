package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OwnAddressTest {
  private static final OwnNames NO_NAMES = new OwnNames("", "", null);

  /** A name that begins with {@code voter-} leads to 127.0.0.1. */
  private static OwnAddress boundTo(String... bind) throws IOException {
    return new OwnAddress(
        List.of(bind),
        host -> {
          if (host.startsWith("stopped")) {
            throw new UnknownHostException(host);
          }
          return InetAddress.ofLiteral(host.startsWith("voter-") ? "127.0.0.1" : host);
        });
  }

  /**
   * Returns the entry of a voter on port 7, or its refusal. Without a port, a host has that one.
   */
  private static String outcome(String bind, String list, OwnNames names) {
    List<ReplicaOf> voters =
        Stream.of(list.split(" "))
            .map(each -> Objects.requireNonNullElse(ReplicaOf.parse(each), new ReplicaOf(each, 7)))
            .toList();
    try {
      return boundTo(bind).findIn(voters, List.of(7, 0), names).text();
    } catch (IOException refusal) {
      return String.valueOf(refusal.getMessage());
    }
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
    assertThat(boundTo("127.0.0.2").findIn(voters, List.of(0, 7), NO_NAMES)).isEqualTo(self);
  }

  /** An empty column {@code stored} is an empty directory, and {@code ''} a log without a name. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          bind      | list                    | announced | machine     | stored      | entry
          *         | voter-0 voter-1         | Voter-1   | ''          |             | voter-1:7
          *         | voter-0 voter-1         | voter-1   | voter-0     |             | voter-1:7
          *         | voter-0 voter-1         | ''        | Voter-1     |             | voter-1:7
          *         | voter-0 voter-1         | ''        | voter-1.lan | ''          | voter-1:7
          *         | voter-10.a voter-1.a    | ''        | voter-1     |             | voter-1.a:7
          *         | stopped.a voter-1       | ''        | stopped.b   |             | voter-1:7
          *         | voter-0 voter-1         | ''        | other       | voter-1:7   | voter-1:7
          *         | voter-0 voter-1         | ''        | ''          | voter-1     | voter-1:7
          *         | voter-0.a voter-1.a     | voter-1.a | voter-1     | voter-1.a   | voter-1.a:7
          *         | voter-0.a voter-0.b     | ''        | voter-0     | voter-0.b:7 | voter-0.b:7
          *         | stopped voter-1         | unlisted  | ''          | ''          | voter-1:7
          *         | voter-0 voter-1         | unlisted  | ''          | voter-1:7   | voter-1:7
          *         | voter-0:8 voter-1       | ''        | voter-0     |             | voter-1:7
          *         | 192.0.2.1 voter-1       | ''        | '192'       |             | voter-1:7
          127.0.0.2 | voter-0 127.0.0.2       | ''        | voter-0     |             | 127.0.0.2:7
          127.0.0.2 | stopped voter-1         | ''        | voter-1     | voter-1:7   | voter-1:7
          """)
  void aVoterShouldFindItsOwnEntry(
      String bind,
      String list,
      String announced,
      String machine,
      @Nullable String stored,
      String entry) {
    assertThat(outcome(bind, list, new OwnNames(announced, machine, stored))).isEqualTo(entry);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          bind      | list                | announced | machine | stored      | refusal
          *         | voter-0 voter-1     | voter-1   | ''      | voter-0:7   | Raft log of voter-0:7.
          *         | voter-0 voter-1     | voter-1   | ''      | voter-0     | Raft log of voter-0.
          *         | voter-0 voter-1     | ''        | voter-1 | voter-0:7   | Raft log of voter-0:7.
          127.0.0.3 | 127.0.0.2 127.0.0.3 | 127.0.0.3 | ''      | 127.0.0.2:7 | Raft log of 127.0.0.2:7.
          127.0.0.3 | 127.0.0.2 127.0.0.3 | ''        | ''      | 127.0.0.2:7 | address of 127.0.0.3:7
          127.0.0.3 | 127.0.0.2 127.0.0.3 | 127.0.0.2 | ''      |             | address of 127.0.0.3:7
          *         | voter-0 voter-0:8   | ''        | ''      | voter-0:8   | which is no entry
          *         | voter-1             | voter-1   | ''      | voter-0:7   | which is no entry
          *         | voter-0 stopped     | ''        | stopped |             | does not lead to this
          *         | voter-0 stopped.lan | ''        | stopped | ''          | does not lead to this
          *         | voter-0 stopped     | stopped   | ''      |             | does not lead to this
          *         | voter-0 192.0.2.1   | ''        | ''      | 192.0.2.1:7 | does not lead to this
          *         | voter-0 stopped     | stoped    | ''      |             | has no such host
          *         | voter-0 voter-1     | ''        | other   |             | [voter-0:7, voter-1:7]
          127.0.0.2 | voter-0 voter-1     | ''        | ''      | ''          | [voter-0:7, voter-1:7]
          *         | voter-0.a voter-0.b | ''        | voter-0 |             | several entries
          *         | stopped             | ''        | ''      |             | do not resolve: [stopped]
          """)
  void aVoterShouldNeverTakeTheNameOrTheRaftLogOfAnother(
      String bind,
      String list,
      String announced,
      String machine,
      @Nullable String stored,
      String refusal) {
    assertThat(outcome(bind, list, new OwnNames(announced, machine, stored))).contains(refusal);
  }
}
