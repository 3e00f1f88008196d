package dev.millrace.tools.check;

import dev.millrace.engine.client.Reply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.Session;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The server that is checked. Whatever it refuses to tell is reported as not checked. */
record Instance(Session session, Report report) {
  RespConnection connection() throws IOException {
    return session.connection();
  }

  /** Returns the items of an array reply as text, or null if the command is refused. */
  @Nullable List<String> list(String topic, String... command) throws IOException {
    Reply reply = connection().request(command);
    if (reply instanceof Reply.Items items) {
      return items.all().stream()
          .map(item -> item instanceof Reply.Text text ? text.text() : "")
          .toList();
    }
    refused(topic, String.join(" ", command), reply);
    return null;
  }

  /** Returns a section of INFO, which is empty if it is refused. */
  InfoText info(String section) throws IOException {
    return connection().infoIfAllowed(section);
  }

  /** The number of calls of each command since the start or CONFIG RESETSTAT. */
  Map<String, Long> calls() throws IOException {
    return counts(info("commandstats"), "cmdstat_", "calls");
  }

  /** The number of keys in each database that has any. */
  Map<String, Long> keys() throws IOException {
    return counts(info("keyspace"), "db", "keys");
  }

  long keyCount() throws IOException {
    return keys().values().stream().mapToLong(Long::longValue).sum();
  }

  /** The number of hashes with expiring fields, by Redis's counter or by Valkey's. */
  static long hashesWithExpiringFields(InfoText info) {
    return counts(info, "db", "(?:subexpiry|keys_with_volatile_items)").values().stream()
        .mapToLong(Long::longValue)
        .sum();
  }

  private static Map<String, Long> counts(InfoText info, String prefix, String counter) {
    Pattern pattern = Pattern.compile("\\b" + counter + "=([1-9]\\d{0,17})");
    Map<String, Long> counts = new TreeMap<>();
    for (String name : info.names()) {
      Matcher count = pattern.matcher(info.text(name));
      if (name.startsWith(prefix) && count.find()) {
        counts.put(name.substring(prefix.length()), Long.parseLong(count.group(1)));
      }
    }
    return counts;
  }

  /** A counter of INFO, or -1 if it is missing. */
  static long number(InfoText info, String field) {
    return info.text(field).matches("\\d{1,18}") ? Long.parseLong(info.text(field)) : -1;
  }

  void refused(String topic, String command, Reply reply) {
    String reason =
        reply instanceof Reply.Failure failure
            ? failure.text().replaceFirst(", with args.*", "")
            : "unexpected reply";
    report.add(Section.NOT_CHECKED, topic, command + " failed: " + reason);
  }
}
