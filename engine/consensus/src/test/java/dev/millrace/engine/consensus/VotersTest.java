package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the Raft group of voters: quorum, membership changes and recovery. */
@Timeout(300)
@Tag("server")
@Tag("long")
class VotersTest {
  private static final String NO_MAJORITY =
      "TRYAGAIN the voters could not reach a decision: no quorum";

  private static String lead(VoterProcess at, int epoch, String node) {
    try (RespClient client = at.connect()) {
      return RespClient.render(
          client.call("VOTER", "PUT", "lead", "g", "id", epoch, node, 1, "10.0.0.1:6379"));
    }
  }

  private static String groupState(VoterProcess at) {
    try (RespClient client = at.connect()) {
      return RespClient.render(client.call("VOTER", "ASK", "g"));
    }
  }

  private static String list(VoterProcess at) {
    try (RespClient client = at.connect()) {
      return client.text("VOTER", "LIST");
    }
  }

  private static String change(VoterProcess at, String action, VoterProcess voter) {
    return change(at, action, VoterProcess.address(voter.port()));
  }

  private static String change(VoterProcess at, String action, String address) {
    try (RespClient client = at.connect()) {
      return RespClient.render(client.call("VOTER", action, address));
    }
  }

  /** Retries an assertion until it passes, because a voter may lag or reply TRYAGAIN at first. */
  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofSeconds(60)).untilAsserted(assertion);
  }

  private static VoterProcess singleVoter() throws Exception {
    int port = ServerProcess.freePort();
    return new VoterProcess(port, VoterProcess.address(port));
  }

  private static String info(VoterProcess at) {
    try (RespClient client = at.connect()) {
      return client.text("INFO", "voter");
    }
  }

  @Test
  void aVoterShouldKeepItsNameIfAnotherEntryLeadsToItToo() throws Exception {
    int port = ServerProcess.freePort();
    String own = "localhost:" + port;
    String both = VoterProcess.address(port) + " " + own;
    try (VoterProcess voter = new VoterProcess(port, both, "--replica-announce-ip", "localhost")) {
      assertThat(info(voter)).contains("voter_address:" + own);

      voter.kill();
      voter.restart();
      assertThat(info(voter)).contains("voter_address:" + own);

      voter.kill();
      assertThatThrownBy(() -> voter.restart("--replica-announce-ip", "127.0.0.1"))
          .hasMessageContaining("has the Raft log of " + own);

      voter.loseDisk();
      assertThatThrownBy(voter::restart).hasMessageContaining("several entries");
    }
  }

  @Test
  void anAddedVoterShouldKeepItsHostNameBesideItsRaftLog() throws Exception {
    int port = ServerProcess.freePort();
    String own = "localhost:" + port;
    try (VoterProcess first = singleVoter()) {
      eventually(() -> assertThat(lead(first, 1, "a")).startsWith("[granted"));
      try (VoterProcess added =
          new VoterProcess(port, VoterProcess.address(first.port()) + " " + own)) {
        eventually(() -> assertThat(change(first, "ADD", own)).isEqualTo("OK"));

        assertThat(added.directory()).isDirectoryRecursivelyContaining("glob:**/votes/*/name");
        added.kill();
        added.restart();
        eventually(() -> assertThat(info(added, "voter_ready")).isEqualTo("1"));
      }
    }
  }

  @Test
  void shouldRefuseToAddAVoterThatAlreadyHasRaftState() throws Exception {
    try (VoterProcess ours = singleVoter();
        VoterProcess stranger = singleVoter()) {
      eventually(
          () -> assertThat(change(ours, "ADD", stranger)).contains("has Raft state of its own"));

      assertThat(list(ours)).isEqualTo("[" + VoterProcess.address(ours.port()) + "]");
    }
  }

  @Test
  void shouldRejectMembershipChangesThatLoseQuorum() throws Exception {
    List<Integer> ports = Stream.generate(ServerProcess::freePort).limit(3).toList();
    String all = ports.stream().map(VoterProcess::address).collect(Collectors.joining(" "));
    String down = VoterProcess.address(ports.get(2));
    try (VoterProcess a = new VoterProcess(ports.get(0), all);
        VoterProcess b = new VoterProcess(ports.get(1), all)) {
      eventually(() -> assertThat(lead(a, 1, "a")).startsWith("[granted"));

      assertThat(change(a, "ADD", "localhost:" + b.port())).contains("ERR", "another name");
      assertThat(change(a, "REMOVE", b)).contains("ERR", "no quorum", down);
      assertThat(list(a)).contains(all.split(" "));

      eventually(() -> assertThat(change(a, "REMOVE", down)).matches("OK|.*is not a voter.*"));
      eventually(() -> assertThat(change(a, "REMOVE", b)).matches("OK|.*is not a voter.*"));
      eventually(() -> assertThat(change(a, "REMOVE", a)).contains("ERR", "no quorum"));
      eventually(() -> assertThat(lead(a, 2, "a")).startsWith("[granted"));
    }
  }

  private static String masterAddress(VoterProcess at) {
    try (RespClient client = at.connect()) {
      return client.text("SENTINEL", "get-master-addr-by-name", "g");
    }
  }

  private static void awaitReady(List<VoterProcess> voters) {
    for (VoterProcess each : voters) {
      eventually(() -> assertThat(masterAddress(each)).isEqualTo("[10.0.0.1, 6379]"));
    }
  }

  @Test
  void shouldRecoverAWipedVoterFromARaftSnapshot() throws Exception {
    List<Integer> ports = Stream.generate(ServerProcess::freePort).limit(3).toList();
    String all = ports.stream().map(VoterProcess::address).collect(Collectors.joining(" "));
    try (VoterProcess a = new VoterProcess(ports.get(0), all);
        VoterProcess b = new VoterProcess(ports.get(1), all);
        VoterProcess c = new VoterProcess(ports.get(2), all)) {
      eventually(() -> assertThat(lead(a, 1, "a")).startsWith("[granted"));
      awaitReady(List.of(a, b, c));
      a.stop();
      a.restart();
      awaitReady(List.of(a));
      b.loseDisk();
      c.kill();
      eventually(() -> assertThat(masterAddress(a)).doesNotContain("10.0.0.1"));
      try (RespClient client = a.connect()) {
        assertThat(client.text("INFO", "voter")).contains("voter_ready:0");
        assertThat(client.text("VOTER", "STATUS"))
            .contains(VoterProcess.address(b.port()) + " state=unreachable lag=-1");
      }
      b.restart();
      c.restart();
      awaitReady(List.of(a, b, c));
      a.kill();
      eventually(() -> assertThat(lead(b, 2, "a")).startsWith("[granted, id, 2"));
    }
  }

  private static String info(VoterProcess at, String field) {
    try (RespClient client = at.connect()) {
      return client
          .text("INFO", "voter")
          .lines()
          .filter(line -> line.startsWith(field + ":"))
          .map(line -> line.substring(field.length() + 1))
          .findAny()
          .orElseThrow();
    }
  }

  @Test
  void shouldRejectARaftLeaderOfAnotherDeployment() throws Exception {
    List<Integer> ports = Stream.generate(ServerProcess::freePort).limit(3).toList();
    String all = ports.stream().map(VoterProcess::address).collect(Collectors.joining(" "));
    String shared = VoterProcess.address(ports.get(2));
    try (VoterProcess stranger = new VoterProcess(ports.get(2), shared)) {
      eventually(() -> assertThat(info(stranger, "voter_deployment")).isNotEmpty());
      String theirs = info(stranger, "voter_deployment");
      stranger.kill();
      try (VoterProcess a = new VoterProcess(ports.get(0), all);
          VoterProcess b = new VoterProcess(ports.get(1), all)) {
        eventually(() -> assertThat(lead(a, 1, "a")).startsWith("[granted"));
        eventually(() -> assertThat(info(a, "voter_deployment")).isNotEmpty());
        eventually(() -> assertThat(info(b, "voter_deployment")).isNotEmpty());
        String ours = info(a, "voter_deployment");
        stranger.restart();
        assertThat(info(stranger, "voter_deployment")).isEqualTo(theirs).isNotEqualTo(ours);
        eventually(() ->
            assertThat(a.directory().resolve("voter.log"))
                .content()
                .contains("another deployment"));
        eventually(() -> assertThat(info(stranger, "voter_state")).isEqualTo("leader"));
        assertThat(list(stranger)).isEqualTo("[" + shared + "]");
        assertThat(groupState(stranger)).isEqualTo("[granted]");

        stranger.kill();
        try (VoterProcess c = new VoterProcess(ports.get(2), all)) {
          awaitReady(List.of(a, b, c));
          assertThat(info(c, "voter_deployment")).isEqualTo(ours);
        }
      }
    }
  }

  @Test
  void shouldRefuseToStartFromACorruptSnapshot() throws Exception {
    try (VoterProcess voter = singleVoter()) {
      eventually(() -> assertThat(lead(voter, 1, "a")).startsWith("[granted"));
      voter.stop();
      try (Stream<Path> files = Files.walk(voter.directory())) {
        Path snapshot =
            files
                .filter(each -> each.toString().matches(".*snapshot\\.\\d+_\\d+"))
                .findAny()
                .orElseThrow();
        Files.writeString(snapshot, Files.readString(snapshot).replace(":6379", ":6378"));
      }
      assertThatThrownBy(voter::restart).isInstanceOf(IOException.class);
      assertThat(voter.directory().resolve("voter.log")).content().contains("is corrupt");
    }
  }

  @Test
  void shouldSurviveVoterFailureAndReplacement() throws Exception {
    List<Integer> ports = Stream.generate(ServerProcess::freePort).limit(3).toList();
    String all = ports.stream().map(VoterProcess::address).collect(Collectors.joining(" "));
    List<VoterProcess> voters = new ArrayList<>();
    try {
      for (int port : ports) {
        voters.add(new VoterProcess(port, all));
      }
      eventually(() -> assertThat(lead(voters.get(0), 1, "a")).startsWith("[granted"));
      assertThat(lead(voters.get(1), 1, "b")).startsWith("[refused, id, 1");
      // Wait until every voter has Raft state. A voter without state does not count towards a
      // quorum, because it may have lost its disk.
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              voters.stream().allMatch(each -> groupState(each).startsWith("[granted, id, 1")));

      try (RespClient listener = voters.get(1).connect();
          RespClient client = voters.get(2).connect()) {
        listener.text("SUBSCRIBE", "+switch-master");
        String next = "10.0.0.2:6380";
        assertThat(client.text("VOTER", "PUT", "lead", "g", "id", 2, "a", 2, next))
            .startsWith("[granted");
        assertThat(RespClient.render(listener.read()))
            .isEqualTo("[message, +switch-master, g 10.0.0.1 6379 10.0.0.2 6380]");
      }

      // Kill each voter in turn, including the Raft leader. The other two still form a quorum.
      for (VoterProcess lost : List.copyOf(voters)) {
        lost.kill();
        VoterProcess other = voters.get((voters.indexOf(lost) + 1) % voters.size());
        eventually(() -> assertThat(lead(other, 3, "a")).startsWith("[granted"));
        lost.restart();
      }

      int port = ServerProcess.freePort();
      VoterProcess fourth = new VoterProcess(port, all + " " + VoterProcess.address(port));
      voters.add(fourth);
      assertThat(list(fourth)).isEqualTo("[]");
      voters.get(1).kill();
      voters.get(2).kill();
      eventually(() -> assertThat(lead(voters.get(0), 3, "a")).contains(NO_MAJORITY));
      // The fourth voter has not been added yet, so removing it would change nothing. The request
      // still requires a quorum.
      eventually(() -> assertThat(change(voters.get(0), "REMOVE", fourth)).contains(NO_MAJORITY));
      // Adding the fourth voter fails here, because there is no quorum. As a side effect, that
      // voter has already received the voter list. This must not make the retry below fail.
      eventually(() -> assertThat(change(voters.get(0), "ADD", fourth)).contains(NO_MAJORITY));
      voters.get(1).restart();
      voters.get(2).restart();
      eventually(() -> assertThat(change(voters.get(0), "ADD", fourth)).isEqualTo("OK"));
      eventually(() -> assertThat(groupState(fourth)).startsWith("[granted, id, 3"));
      VoterProcess first = voters.get(0);
      eventually(() ->
          assertThat(change(voters.get(1), "REMOVE", first)).matches("OK|.*is not a voter.*"));
      eventually(
          () -> assertThat(change(voters.get(1), "REMOVE", first)).contains("is not a voter"));
      eventually(() ->
          assertThat(list(fourth))
              .contains(VoterProcess.address(fourth.port()))
              .doesNotContain(VoterProcess.address(first.port())));
      first.kill();
      fourth.kill();
      fourth.restart();
      eventually(() -> assertThat(lead(fourth, 3, "a")).startsWith("[granted"));
    } finally {
      voters.forEach(VoterProcess::close);
    }
  }
}
