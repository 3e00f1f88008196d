package dev.millrace.engine.consensus.member;

/** What a {@link Member} is doing. Only the leader's role carries state. */
sealed interface Role permits Role.Standby, Leadership {
  /** The roles of a node that does not lead; see {@link Member.State}. */
  enum Standby implements Role {
    SEARCHING,
    FOLLOWING,
    STANDING
  }

  default Member.State state() {
    return switch (this) {
      case Standby.SEARCHING -> Member.State.SEARCHING;
      case Standby.FOLLOWING -> Member.State.FOLLOWING;
      case Standby.STANDING -> Member.State.STANDING;
      case Leadership _ -> Member.State.LEADING;
    };
  }
}
