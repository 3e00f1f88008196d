package dev.millrace.tools.resp;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** The fields of a reply to {@code INFO}. Immutable. */
public final class InfoText {
  private final Map<String, String> fields = new HashMap<>();

  /** Parses the reply. */
  public InfoText(String reply) {
    for (String line : reply.lines().toList()) {
      int colon = line.indexOf(':');
      if (colon > 0 && !line.startsWith("#")) {
        fields.put(line.substring(0, colon), line.substring(colon + 1));
      }
    }
  }

  /** The names of all fields. */
  public Set<String> names() {
    return Set.copyOf(fields.keySet());
  }

  /** A field's raw value; empty if the field is missing. */
  public String text(String field) {
    return fields.getOrDefault(field, "");
  }

  /** Whether {@code INFO server} is that of a Redis before 7.0. */
  public boolean isBeforeRedis7() {
    return text("redis_version").matches("[1-6]\\..*");
  }

  public boolean isMillrace() {
    return !text("millrace_version").isEmpty();
  }

  /** Returns a field's value as a number. */
  public long number(String field) throws IOException {
    String text = text(field);
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IOException("INFO field " + field + " is not a number: '" + text + "'", e);
    }
  }
}
