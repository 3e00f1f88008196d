package dev.millrace.tools.compare;

import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.regex.Pattern;

/** Reads a JSON document: a small one at once, a large one by members and array slices. */
record JsonReads(KeyReader in) {
  /** Parts are large and few, because a server may scan the document for each. */
  private static final long PART_BYTES = 4 << 20;

  private static final int MEMBERS_MAX = 1024;

  /** The names that all JSON modules read alike in a path. */
  private static final Pattern PORTABLE_NAME = Pattern.compile("[^\"\\\\\\p{Cntrl}]+");

  /** Reads the value at a path, which {@link JsonDigest} knows as {@code location}. */
  void value(String path, long location) {
    in.ask(
        List.of("JSON.DEBUG", "MEMORY", in.key(), path),
        memory -> {
          long bytes = memory.get(0).number();
          if (bytes <= PART_BYTES) {
            get(path, bytes, _ -> location);
            return;
          }
          in.ask(
              List.of("JSON.TYPE", in.key(), path),
              type -> {
                switch (type.get(0).text()) {
                  case "array" -> array(path, location, bytes);
                  case "object" -> object(path, location, bytes);
                  default -> get(path, bytes, _ -> location);
                }
              });
        });
  }

  private void array(String path, long location, long bytes) {
    in.add(Aspect.VALUE, location, '[');
    in.ask(
        List.of("JSON.ARRLEN", in.key(), path),
        lengths -> {
          long length = lengths.get(0).number();
          long step = Math.max(1, length * PART_BYTES / bytes);
          for (long next = 0; next < length; next += step) {
            long from = next;
            if (step == 1) {
              value(path + "[" + from + "]", Reading.hash(location, from));
            } else {
              get(
                  path + "[" + from + ":" + (from + step) + "]",
                  PART_BYTES,
                  i -> Reading.hash(location, from + i));
            }
          }
        });
  }

  private void object(String path, long location, long bytes) {
    in.ask(
        List.of("JSON.OBJLEN", in.key(), path),
        length -> {
          if (length.get(0).number() > MEMBERS_MAX) {
            get(path, bytes, _ -> location);
            return;
          }
          in.ask(
              List.of("JSON.OBJKEYS", in.key(), path),
              keys -> {
                List<String> names = keys.get(0).items().stream().map(Answer::text).toList();
                if (names.stream().allMatch(PORTABLE_NAME.asMatchPredicate())) {
                  in.add(Aspect.VALUE, location, '{');
                  names.forEach(
                      name -> value(path + "[\"" + name + "\"]", Reading.hash(location, name)));
                } else {
                  get(path, bytes, _ -> location);
                }
              });
        });
  }

  private void get(String path, long bytes, IntToLongFunction locationOfMatch) {
    in.ask(
        List.of("JSON.GET", in.key(), path),
        bytes,
        matches -> new JsonDigest(matches.text(), in.reading()).elements(locationOfMatch));
  }
}
