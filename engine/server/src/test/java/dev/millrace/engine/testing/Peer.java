package dev.millrace.engine.testing;

import java.util.LinkedHashMap;
import java.util.Map;

/** The operations common to Millrace and Redis test servers. */
public interface Peer {
  /** The TCP port on 127.0.0.1. */
  int port();

  /** Returns a connection that is reused throughout the test. */
  RespClient client();

  /** The server's output; empty for an in-process server. */
  default String log() {
    return "";
  }

  /** Makes the server a replica of the local server on {@code masterPort}. */
  default void follow(int masterPort) {
    String reply = client().text("REPLICAOF", "127.0.0.1", Integer.toString(masterPort));
    if (!reply.startsWith("OK")) {
      throw new IllegalStateException("REPLICAOF 127.0.0.1 " + masterPort + ": " + reply);
    }
  }

  /** The fields of one section of INFO. */
  default Map<String, String> info(String section) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String line : client().text("INFO", section).split("\r\n")) {
      int colon = line.indexOf(':');
      if (colon > 0 && !line.startsWith("#")) {
        fields.put(line.substring(0, colon), line.substring(colon + 1));
      }
    }
    return fields;
  }

  /** Returns an INFO field, and fails if it is missing. */
  default String infoField(String section, String field) {
    String value = info(section).get(field);
    if (value == null) {
      throw new IllegalStateException("INFO " + section + " has no field " + field);
    }
    return value;
  }

  /** Returns a numeric INFO field. */
  default long infoNumber(String section, String field) {
    return Long.parseLong(infoField(section, field));
  }

  /** The server's {@code master_repl_offset}. */
  default long offset() {
    return infoNumber("replication", "master_repl_offset");
  }

  /** The DEBUG DIGEST of the dataset, which is equal on all servers with the same data. */
  default String digest() {
    return client().text("DEBUG", "DIGEST");
  }
}
