package dev.millrace.tools.requests;

import java.util.List;
import java.util.stream.Stream;

/**
 * Requests that run one after another on a new set of keys.
 *
 * @param blocked a request that waits on another connection while the keys are created
 */
record Episode(int protocol, Condition condition, Step blocked, List<Step> steps) {
  enum Condition {
    NORMAL,
    RESTRICTED_USER,
    OVER_MAXMEMORY,
    /** Hash fields have expired, and only commands remove them. Needs DEBUG. */
    EXPIRED_FIELDS;

    static final List<Condition> ON_ANY_SERVER = List.of(NORMAL, RESTRICTED_USER, OVER_MAXMEMORY);
  }

  /** What a step caused: its raw reply, and keyspace notifications. */
  record Outcome(String reply, List<String> events) {
    /** The error, also from within the reply of EXEC; empty if the step succeeded. */
    String error() {
      return reply.startsWith("-") || reply.startsWith("*1\r\n-")
          ? reply.substring(reply.indexOf('-'))
          : "";
    }
  }

  /** The blocked request, then the steps: the order of the outcomes. */
  List<Step> all() {
    return Stream.concat(Stream.of(blocked), steps.stream()).toList();
  }
}
