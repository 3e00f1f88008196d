package dev.millrace.engine.web;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A parsed RESP3 reply from this server. Fields that do not apply to the reply's type are empty.
 *
 * @param type the RESP type byte
 * @param text a string, an error or a number, with one char per byte
 */
record Reply(char type, String text, List<Reply> items, Map<String, Reply> entries) {
  static final Reply NONE = new Reply('_', "", List.of(), Map.of());

  static Reply parse(byte[] encoded) {
    return read(ByteBuffer.wrap(encoded));
  }

  boolean isError() {
    return type == '-';
  }

  long number() {
    return Long.parseLong(text);
  }

  double decimal() {
    return Double.parseDouble(text);
  }

  /** The entry of a map; {@link #NONE} if it is missing. */
  Reply get(String name) {
    return entries.getOrDefault(name, NONE);
  }

  /** Converts a reply that has only maps, arrays and integers to JSON-ready objects. */
  Object numbers() {
    if (type == ':') {
      return number();
    }
    if (type == '*') {
      return items.stream().map(Reply::numbers).toList();
    }
    Map<String, Object> converted = new LinkedHashMap<>();
    entries.forEach((name, value) -> converted.put(name, value.numbers()));
    return converted;
  }

  private static Reply read(ByteBuffer input) {
    char type = (char) input.get();
    int lineBytes = 0;
    while (input.get(input.position() + lineBytes) != '\r') {
      lineBytes++;
    }
    String line = line(input, lineBytes);
    return switch (type) {
      case '*', '~' -> new Reply(type, "", items(input, Integer.parseInt(line)), Map.of());
      case '%' -> new Reply(type, "", List.of(), entries(input, Integer.parseInt(line)));
      case '$' -> scalar(type, line(input, Integer.parseInt(line)));
      case '=' -> scalar(type, line(input, Integer.parseInt(line)).substring("txt:".length()));
      default -> scalar(type, line);
    };
  }

  private static Reply scalar(char type, String text) {
    return new Reply(type, text, List.of(), Map.of());
  }

  private static List<Reply> items(ByteBuffer input, int count) {
    List<Reply> items = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      items.add(read(input));
    }
    return items;
  }

  private static Map<String, Reply> entries(ByteBuffer input, int count) {
    Map<String, Reply> entries = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      entries.put(read(input).text(), read(input));
    }
    return entries;
  }

  private static String line(ByteBuffer input, int length) {
    byte[] bytes = new byte[length];
    input.get(bytes).position(input.position() + "\r\n".length());
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
