package dev.millrace.engine.web;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The fields of INFO, or of CLUSTER INFO, in their order.
 *
 * @param fields names and values, with one char per byte
 */
record InfoReply(Map<String, String> fields) {
  static InfoReply parse(String text) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String line : text.split("\r\n")) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        fields.put(line.substring(0, colon), line.substring(colon + 1));
      }
    }
    return new InfoReply(fields);
  }

  boolean has(String field) {
    return fields.containsKey(field);
  }

  /** Returns a field's value, or an empty string if the field is missing. */
  String text(String field) {
    return fields.getOrDefault(field, "");
  }

  /** Returns a field's value as an integer. The field must be present. */
  long number(String field) {
    return Long.parseLong(text(field));
  }

  boolean is(String field, String value) {
    return text(field).equals(value);
  }

  /** Returns a numeric field, or NaN if it is missing, for which every comparison is false. */
  double value(String field) {
    return has(field) ? decimal(field) : Double.NaN;
  }

  double decimal(String field) {
    return Double.parseDouble(text(field));
  }

  /**
   * Parses every field that has this name prefix and a value like {@code a=1,b=2}. The result is
   * keyed by field name without the prefix.
   */
  Map<String, InfoReply> named(String prefix) {
    Map<String, InfoReply> found = new LinkedHashMap<>();
    fields.forEach((field, value) -> {
      if (field.startsWith(prefix) && value.contains("=")) {
        found.put(field.substring(prefix.length()), pairs(field));
      }
    });
    return found;
  }

  /**
   * Parses numbered fields. For example, the prefix {@code slave} selects {@code slave0}, {@code
   * slave1} and so on.
   */
  List<InfoReply> numbered(String prefix) {
    Pattern number = Pattern.compile("\\d+");
    return named(prefix).entrySet().stream()
        .filter(entry -> number.matcher(entry.getKey()).matches())
        .map(Map.Entry::getValue)
        .toList();
  }

  /** The consumer groups of the change stream, with their names percent-decoded. */
  List<InfoReply> groups() {
    List<InfoReply> groups = numbered("change_stream_group");
    for (InfoReply group : groups) {
      String encoded = group.text("name").replace("+", "%2B");
      group.fields.put("name", URLDecoder.decode(encoded, StandardCharsets.ISO_8859_1));
    }
    return groups;
  }

  /** Parses a field with a value like {@code a=1,b=2}. The result is empty if it is missing. */
  InfoReply pairs(String field) {
    Map<String, String> pairs = new LinkedHashMap<>();
    Arrays.stream(text(field).split(","))
        .map(pair -> pair.split("=", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> pairs.put(pair[0], pair[1]));
    return new InfoReply(pairs);
  }
}
