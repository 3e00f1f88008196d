package dev.millrace.tools.compare;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Redis Stream with its consumer groups. Idle times are left out: each server has its own.
 */
record StreamReads(KeyReader in) {
  void stream() {
    in.ask(
        List.of("XINFO", "STREAM", in.key()),
        info -> {
          String lastId = info.field("last-generated-id").text();
          in.add(Aspect.LAST_ID, lastId);
          in.add(
              Aspect.STREAM_COUNTERS,
              info.field("entries-added").text(),
              info.field("max-deleted-entry-id").text());
          entries(lastId);
          in.ask(
              List.of("XINFO", "GROUPS", in.key()),
              groups -> groups.items().forEach(group -> group(group, lastId)));
        });
  }

  private void entries(String lastId) {
    in.pages(
        "-",
        (from, count) -> List.of("XRANGE", in.key(), from, lastId, "COUNT", count),
        (_, page) -> {
          for (Answer entry : page.items()) {
            long fields = Reading.hash(entry.get(1).items().stream().map(Answer::text).toArray());
            in.add(Aspect.VALUE, entry.get(0).text(), fields);
          }
          return idAfter(page, lastId);
        });
  }

  private void group(Answer group, String lastId) {
    String name = group.field("name").text();
    in.add(Aspect.GROUPS, name, group.field("last-delivered-id").text());
    in.add(Aspect.PENDING, name, group.field("pending").text());
    in.add(Aspect.STREAM_COUNTERS, name, group.field("entries-read").text());
    in.ask(
        List.of("XINFO", "CONSUMERS", in.key(), name),
        consumers -> {
          for (Answer consumer : consumers.items()) {
            in.add(Aspect.STREAM_COUNTERS, name, consumer.field("name").text());
          }
        });
    in.pages(
        "-",
        (from, count) -> List.of("XPENDING", in.key(), name, from, lastId, count),
        (_, page) -> {
          for (Answer pending : page.items()) {
            in.add(Aspect.PENDING, name, pending.get(0).text(), pending.get(1).text());
            in.add(Aspect.STREAM_COUNTERS, name, pending.get(0).text(), pending.get(3).text());
          }
          return idAfter(page, lastId);
        });
  }

  /** Computes the next ID, because Redis before 6.2 has no exclusive ranges. */
  private static @Nullable String idAfter(Answer page, String lastId) {
    String id = page.last().get(0).text();
    if (id.isEmpty() || id.equals(lastId)) {
      return null;
    }
    String[] parts = id.split("-", 2);
    long sequence = Long.parseUnsignedLong(parts[1]) + 1;
    long millis = Long.parseUnsignedLong(parts[0]) + (sequence == 0 ? 1 : 0);
    return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
  }
}
