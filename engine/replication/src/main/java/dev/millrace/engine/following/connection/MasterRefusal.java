package dev.millrace.engine.following.connection;

import java.io.IOException;

/** Turns a master's error reply into a message with the next step. */
public final class MasterRefusal {
  private MasterRefusal() {}

  /** The failure whose message is {@code what}, the reply, and any advice. */
  public static IOException of(String what, String reply) {
    String advice = adviceOn(reply);
    return new IOException(what + reply + (advice.isEmpty() ? "" : " (" + advice + ")"));
  }

  private static String adviceOn(String reply) {
    if (reply.matches("-(NOAUTH|WRONGPASS|ERR .*password).*")) {
      return "set masterauth, and masteruser for an ACL user, to what the master expects";
    }
    if (reply.startsWith("-NOPERM")) {
      return "on the master, grant the user +psync +replconf +ping +info, or set masteruser to one that has them";
    }
    if (reply.matches(
        "(?i)-ERR.*(unknown|unsupported|disabled|not (allowed|supported|available)).*")) {
      return "PSYNC and SYNC are disabled there, as on most managed services: enable them, or"
          + " export an RDB file and load it with millrace restore FILE --into HOST:PORT";
    }
    return "";
  }
}
