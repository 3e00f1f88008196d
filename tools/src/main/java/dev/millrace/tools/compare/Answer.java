package dev.millrace.tools.compare;

import dev.millrace.engine.client.Reply;
import java.util.List;
import java.util.Locale;

/**
 * A reply, or a part of one, without the distinctions that vary between servers: a status, a string
 * and a number are all text, with one byte per char, and a null is empty.
 */
record Answer(Reply reply) {
  String text() {
    return switch (reply) {
      case Reply.Text bulk -> bulk.text();
      case Reply.Status status -> status.text();
      case Reply.Number number -> Long.toString(number.value());
      default -> "";
    };
  }

  long number() {
    return reply instanceof Reply.Number number ? number.value() : Long.parseLong(text());
  }

  /** A floating-point number in one spelling. A missing one is 0. */
  String decimal() {
    String text = text().toLowerCase(Locale.ROOT);
    if (text.endsWith("nan")) {
      return "nan";
    }
    // Adding 0 turns -0 into 0, as some encodings of a sorted set do.
    return text.endsWith("inf")
        ? text
        : Double.toString(text.isEmpty() ? 0 : Double.parseDouble(text) + 0.0);
  }

  private List<Reply> all() {
    return reply instanceof Reply.Items items ? items.all() : List.of();
  }

  int size() {
    return all().size();
  }

  Answer get(int index) {
    return new Answer(index >= 0 && index < size() ? all().get(index) : Reply.Nothing.TEXT);
  }

  Answer last() {
    return get(size() - 1);
  }

  List<Answer> items() {
    return all().stream().map(Answer::new).toList();
  }

  /** Looks a name up in a list of names and values. */
  Answer field(String name) {
    int at = 0;
    while (at < size() && !get(at).text().equals(name)) {
      at += 2;
    }
    return get(at + 1);
  }

  /** The total length of the strings. */
  long bytes() {
    long bytes = text().length();
    for (int i = 0; i < size(); i++) {
      bytes += get(i).bytes();
    }
    return bytes;
  }
}
