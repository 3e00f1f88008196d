package dev.millrace.tools.compare;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads strings, lists, sets, sorted sets and hashes. */
record CoreReads(KeyReader in) {
  private static final long NO_FIELD = -2;

  void string(long from) {
    in.ask(
        List.of("GETRANGE", in.key(), from, from + KeyReader.PART_BYTES - 1),
        part -> {
          String registers = from == 0 ? HyperLogLogs.registersOf(part.text()) : null;
          if (registers == null) {
            in.add(Aspect.VALUE, from, part.text());
          } else {
            in.add(Aspect.VALUE, registers);
            in.add(Aspect.HYPERLOGLOG_BYTES, part.text());
          }
          if (part.text().length() == KeyReader.PART_BYTES) {
            string(from + KeyReader.PART_BYTES);
          }
        });
  }

  void list() {
    in.ask(
        "LLEN",
        length ->
            in.pages(
                0L,
                (from, count) -> List.of("LRANGE", in.key(), from, from + count - 1),
                (from, page) -> {
                  for (int i = 0; i < page.size(); i++) {
                    in.add(Aspect.VALUE, from + i, page.get(i).text());
                  }
                  return nextIndex(from, page.size(), length);
                }));
  }

  void sortedSet() {
    in.ask(
        "ZCARD",
        length ->
            in.pages(
                0L,
                (from, count) -> List.of("ZRANGE", in.key(), from, from + count - 1, "WITHSCORES"),
                (from, page) -> {
                  for (int i = 0; i < page.size(); i += 2) {
                    in.add(Aspect.VALUE, page.get(i).text(), page.get(i + 1).decimal());
                  }
                  return nextIndex(from, page.size() / 2, length);
                }));
  }

  /** Stops at the initial length, because a value may grow faster than it is read. */
  private static @Nullable Long nextIndex(long from, int read, Answer length) {
    return read > 0 && from + read < length.number() ? from + read : null;
  }

  void set() {
    scan(
        "SSCAN", members -> members.items().forEach(member -> in.add(Aspect.VALUE, member.text())));
  }

  void hash() {
    scan("HSCAN", this::fields);
  }

  private void fields(Answer pairs) {
    int count = pairs.size() / 2;
    long[] digests = new long[count];
    List<Object> command = new ArrayList<>(List.of("HPEXPIRETIME", in.key(), "FIELDS", count));
    for (int i = 0; i < count; i++) {
      digests[i] = Reading.hash(pairs.get(2 * i).text(), pairs.get(2 * i + 1).text());
      command.add(pairs.get(2 * i).text());
    }
    if (!in.node().hasFieldExpiries || count == 0) {
      Arrays.stream(digests).forEach(field -> in.add(Aspect.VALUE, field));
      return;
    }
    in.ask(
        command,
        times -> {
          for (int i = 0; i < count; i++) {
            long time = times.get(i).number();
            if (time != NO_FIELD) {
              in.add(Aspect.VALUE, digests[i]);
            }
            if (time >= 0) {
              in.add(Aspect.FIELD_EXPIRIES, digests[i], time);
            }
          }
        });
  }

  /** A table that shrinks meanwhile may repeat elements. The key is then read again. */
  private void scan(String command, Consumer<Answer> elements) {
    in.pages(
        "0",
        (cursor, count) -> List.of(command, in.key(), cursor, "COUNT", count),
        (_, page) -> {
          elements.accept(page.get(1));
          return Long.parseUnsignedLong(page.get(0).text()) == 0 ? null : page.get(0).text();
        });
  }
}
