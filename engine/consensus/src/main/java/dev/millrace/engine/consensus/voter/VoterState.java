package dev.millrace.engine.consensus.voter;

import java.util.Locale;

/** What a voter is doing, as INFO and VOTER STATUS show it. */
enum VoterState {
  LEADER(""),
  FOLLOWER(""),
  CANDIDATE("this voter is not in contact with a quorum of voters"),
  CATCHING_UP("this voter is catching up with the other voters"),
  NOT_A_MEMBER("this voter has not been added to the voters yet, or was removed"),
  FAILED("this voter's Raft server has stopped"),
  UNREACHABLE("this voter does not reply");

  private final String problem;

  VoterState(String problem) {
    this.problem = problem;
  }

  boolean isHealthy() {
    return problem.isEmpty();
  }

  /** Why the voter cannot serve; empty if it can. */
  String problem() {
    return problem;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
