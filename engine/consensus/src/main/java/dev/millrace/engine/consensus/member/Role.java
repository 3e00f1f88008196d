package dev.millrace.engine.consensus.member;

/** What a {@link Member} is doing. Only the leader's role carries state. */
sealed interface Role permits Role.Standby, Leadership {
  /** The roles of a node that does not lead; see {@link Member.State}. */
  enum Standby implements Role {
    SEARCHING,
    FOLLOWING,
    STANDING
  }
}
