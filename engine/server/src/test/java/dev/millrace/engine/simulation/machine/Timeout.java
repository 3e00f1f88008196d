package dev.millrace.engine.simulation.machine;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The ways in which {@code repl-timeout} ends a link, known by their lines in the server log. */
public enum Timeout {
  SILENT_REPLICA("Disconnecting timedout replica: (\\S+)"),
  UNUSED_RDB_CHANNEL("timed out waiting for replica (\\S+) to request"),
  STALLED_TRANSFER("Disconnecting replica (\\S+): .*neither read nor sent"),
  SILENT_MASTER(
      "(?:MASTER timeout|Timeout receiving bulk|Timeout connecting).* (\\S+:\\d+): .*Read timed out");

  private final Pattern line;

  Timeout(String line) {
    this.line = Pattern.compile(line);
  }

  /** The timeout that a line of the server log reports, if any. */
  public static Optional<Timeout> in(String line) {
    return Stream.of(values()).filter(each -> each.line.matcher(line).find()).findFirst();
  }

  /** The address and port of the link's other end. */
  String peerIn(String logged) {
    Matcher matcher = line.matcher(logged);
    return matcher.find() ? matcher.group(1) : "";
  }
}
