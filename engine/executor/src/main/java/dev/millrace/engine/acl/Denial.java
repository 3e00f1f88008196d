package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;

/** The reasons why ACL denies a call. The constants are ordered from least to most specific. */
enum Denial {
  NONE(""),
  COMMAND("command"),
  KEY("key"),
  /** A failed attempt to authenticate. */
  AUTH("auth"),
  CHANNEL("channel");

  private final String label;

  Denial(String label) {
    this.label = label;
  }

  /** The reason as shown in ACL LOG. */
  String label() {
    return label;
  }

  /** The error text of Redis 7.2 and later. */
  String text(String user, Command command) {
    return this == COMMAND
        ? "User " + user + " has no permissions to run the '" + command.fullName() + "' command"
        : "No permissions to access a " + label;
  }
}
