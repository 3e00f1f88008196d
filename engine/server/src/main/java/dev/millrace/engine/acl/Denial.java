package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;

/** Why a call is denied; what comes later here is the more telling reason. */
enum Denial {
  NONE(""),
  COMMAND("command"),
  KEY("key"),
  /** A failed attempt to authenticate. */
  AUTH("auth"),
  CHANNEL("channel");

  private final String word;

  Denial(String word) {
    this.word = word;
  }

  /** The reason as ACL LOG tells it. */
  String word() {
    return word;
  }

  /** The error text of Redis 7.2 and later. */
  String text(String user, Command command) {
    return this == COMMAND
        ? "User " + user + " has no permissions to run the '" + command.fullName() + "' command"
        : "No permissions to access a " + word;
  }
}
