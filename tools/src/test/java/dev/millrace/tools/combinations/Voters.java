package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.tools.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The three voters of a deployment and their operating procedures. */
final class Voters {
  private static final int COUNT = 3;
  private static final String DIRECTIVE = "consensus-voters";

  private final Deployment deployment;
  private final List<Server> voters;

  Voters(Deployment deployment) {
    this.deployment = deployment;
    voters = deployment.monitors;
  }

  void start() throws IOException {
    while (voters.size() < COUNT) {
      voters.add(deployment.site.newServer(Server.Role.VOTER));
    }
    for (Server voter : voters) {
      start(voter);
    }
    for (Server voter : voters) {
      Waits.until(voter + " is ready", () -> voter.assertHttpOk("/readyz"));
    }
  }

  private void start(Server voter) throws IOException {
    voter.configure(List.of(DIRECTIVE + " " + addresses()));
    voter.start();
  }

  private String addresses() {
    return voters.stream().map(Server::address).collect(Collectors.joining(" "));
  }

  List<String> directivesOfANode(Deployment.Shard shard) {
    return List.of(
        DIRECTIVE + " " + addresses(),
        "consensus-group " + shard.name(),
        "consensus-timeout " + Deployment.FAILURE_TIMEOUT_MILLIS);
  }

  void failOver(Deployment.Shard shard) {
    Server follower = shard.others(shard.master()).getLast();
    untilDecided(follower, "MILLRACE", "CONSENSUS", "TAKEOVER");
  }

  void replace(Server lost, boolean atSameAddress) throws IOException {
    if (atSameAddress) {
      lost.loseVolume();
      lost.start();
      return;
    }
    Server node = deployment.nodes().getFirst();
    voters.remove(lost);
    untilDecided(node, "MILLRACE", "CONSENSUS", "VOTERS", "REMOVE", lost.address());
    Server added = deployment.site.newServer(Server.Role.VOTER);
    voters.add(added);
    start(added);
    Waits.until(added + " runs", () -> added.run("PING"));
    untilDecided(node, "MILLRACE", "CONSENSUS", "VOTERS", "ADD", added.address());
    for (Server server : deployment.servers()) {
      server.reconfigure(DIRECTIVE, addresses());
    }
  }

  /**
   * Restarts all voters together with the new password. A voter reads the Raft password only at
   * startup, and rejects peers that use another one.
   */
  void changePassword() throws IOException {
    voters.forEach(Server::stop);
    start();
  }

  /**
   * Runs a command, retries while the reply is TRYAGAIN, and expects OK. After a retry, an error is
   * accepted too: an attempt that got TRYAGAIN may still have taken effect, which makes the retry
   * fail.
   */
  private static void untilDecided(Server node, Object... command) {
    List<String> replies = new ArrayList<>();
    Waits.until(
        List.of(command) + " is decided",
        () -> {
          replies.add(RespClient.render(node.client().call(command)));
          assertThat(replies.getLast()).doesNotStartWith("-TRYAGAIN");
        });
    if (replies.size() == 1) {
      assertThat(replies).as("the reply to %s", List.of(command)).containsExactly("OK");
    }
  }

  void assertAgreement() {
    for (Deployment.Shard shard : deployment.shards) {
      deployment.assertMonitorsReportMaster(shard);
      for (Server node : shard.nodes()) {
        String state = node.run("MILLRACE", "CONSENSUS");
        String members = state.replaceAll(".*members, \\[(.*?)].*", "$1");
        assertThat(members.split(", ", -1))
            .as("%s: %s", node, state)
            .containsExactlyInAnyOrder(
                shard.nodes().stream().map(Server::address).toArray(String[]::new));
      }
    }
    for (Server voter : voters) {
      assertThat(voter.run("VOTER", "STATUS")).doesNotContain("unreachable");
      assertThat(voter.run("INFO", "voter")).contains("voter_count:" + COUNT);
    }
  }
}
