package dev.millrace.tools.requests;

import static dev.millrace.tools.requests.RequestDraw.words;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Draws requests of Redis 8.10, Redis 8.12 and Valkey 9.2, and predicts their outcomes. */
final class LatestCommandsModel {
  static final int KEYS = 3;
  private static final String NIL = "(nil)";

  /** A request with its rendered RESP2 reply and its events, each as {@code event key}. */
  record Expected(String request, Object reply, List<String> events) {
    Expected(String request, Object reply, String... events) {
      this(request, reply, List.of(events));
    }
  }

  private final SplittableRandom random;
  private final RequestDraw draw;
  private final List<List<String>> lists = perKey(ArrayList::new);
  private final List<Map<String, Integer>> scores = perKey(HashMap::new);
  private final List<Set<String>> sets = perKey(HashSet::new);
  private final List<List<String>> streams = perKey(ArrayList::new);
  private final int[] delivered = new int[KEYS];

  /** The value of the key {@code n} by database. */
  private final Map<Integer, Integer> counters = new HashMap<>();

  LatestCommandsModel(long seed) {
    random = new SplittableRandom(seed);
    draw = new RequestDraw(random);
  }

  private static <T> List<T> perKey(Supplier<T> empty) {
    return IntStream.range(0, KEYS).mapToObj(_ -> empty.get()).toList();
  }

  /** Draws a request for a client in this database. Only the counter is used outside database 0. */
  Expected next(int database) {
    int a = random.nextInt(KEYS);
    int b = random.nextInt(KEYS);
    return switch (random.nextInt(database == 0 ? 12 : 2)) {
      case 0 -> increment(database);
      case 1 -> moveKey(database);
      case 2, 3, 4 -> moveElements(a, b);
      case 5, 6, 7 -> moveMembers(a, b);
      case 8 -> countMembers();
      case 9, 10 -> readStreams();
      default ->
          draw.oneIn(2)
              ? new Expected("LRANGE l" + a + " 0 -1", lists.get(a))
              : new Expected(
                  "ZRANGE z" + a + " 0 -1 WITHSCORES",
                  sorted(a).stream().map(each -> each + ", " + scores.get(a).get(each)).toList());
    };
  }

  /** Returns requests that give one key of each type new contents, in any encoding. */
  List<String> refill() {
    int key = random.nextInt(KEYS);
    int size = draw.any(List.of(1, 3, 10, 10, 100, 1500));
    lists.get(key).clear();
    scores.get(key).clear();
    sets.get(key).clear();
    for (int i = 0; i < size; i++) {
      String value =
          (draw.oneIn(200) ? "x".repeat(9000) : draw.oneIn(2) ? "m" : "") + random.nextInt(size);
      lists.get(key).add(value);
      scores.get(key).put(value, random.nextInt(4));
      sets.get(key).add(value);
    }
    List<String> requests = new ArrayList<>();
    requests.add("DEL l%d z%<d s%<d".formatted(key));
    requests.add("RPUSH l" + key + " " + String.join(" ", lists.get(key)));
    requests.add("PEXPIREAT l" + key + " 4000000000000");
    requests.add("SADD s" + key + " " + String.join(" ", sets.get(key)));
    requests.add(
        "ZADD z"
            + key
            + scores.get(key).entrySet().stream()
                .map(each -> " " + each.getValue() + " " + each.getKey())
                .collect(Collectors.joining()));
    for (int i = 0; i < 3; i++) {
      List<String> stream = streams.get(key);
      stream.add("v".repeat(1 + random.nextInt(20)));
      requests.add("XADD x%d %d f %s".formatted(key, stream.size(), stream.getLast()));
    }
    return requests;
  }

  private long count() {
    return draw.any(List.of(1L, 2L, 3L, 10L, 600L, Long.MAX_VALUE));
  }

  private Expected increment(int database) {
    String condition = draw.any(words("NX XX"));
    String request = "INCREX n " + condition + " BYINT 2";
    return counters.containsKey(database) == condition.equals("XX")
        ? new Expected(request, List.of(counters.merge(database, 2, Integer::sum), 2), "incrby n")
        : new Expected(request, List.of(counters.getOrDefault(database, 0), 0));
  }

  private Expected moveKey(int database) {
    boolean replaces = draw.oneIn(2);
    String request = "MOVE n " + (1 - database) + (replaces ? " REPLACE" : "");
    if (!counters.containsKey(database) || (!replaces && counters.containsKey(1 - database))) {
      return new Expected(request, 0);
    }
    counters.put(1 - database, counters.remove(database));
    return new Expected(request, 1, "move_from n", "move_to n");
  }

  private Expected moveElements(int a, int b) {
    boolean fromLeft = draw.oneIn(2);
    boolean toLeft = draw.oneIn(2);
    long count = count();
    String options =
        count == 1 && draw.oneIn(2)
            ? ""
            : " %s %d %s"
                .formatted(draw.any(words("COUNT EXACTLY")), count, draw.any(words("OBO BULK")));
    String plain =
        "LMOVEM l%d l%d %s %s"
            .formatted(a, b, fromLeft ? "LEFT" : "RIGHT", toLeft ? "LEFT" : "RIGHT");
    String request = (draw.oneIn(3) ? "B" + plain + " 0.001" : plain) + options;
    List<String> source = lists.get(a);
    if (source.size() < (options.contains("EXACTLY") ? count : 1)) {
      return new Expected(request, NIL);
    }
    List<String> block = new ArrayList<>();
    while (block.size() < count && !source.isEmpty()) {
      block.add(fromLeft ? source.removeFirst() : source.removeLast());
    }
    if (options.contains("OBO") ? toLeft : !fromLeft) {
      block = block.reversed();
    }
    lists.get(b).addAll(toLeft ? 0 : lists.get(b).size(), block);
    List<String> events =
        List.of(
            (toLeft ? "lpush l" : "rpush l") + b,
            (fromLeft ? "lpop l" : "rpop l") + a,
            "del l" + a);
    return new Expected(request, block, events.subList(0, source.isEmpty() ? 3 : 2));
  }

  private List<String> sorted(int key) {
    return scores.get(key).keySet().stream()
        .sorted()
        .sorted(Comparator.comparingInt(member -> score(key, member)))
        .toList();
  }

  private int score(int key, String member) {
    return scores.get(key).getOrDefault(member, -1);
  }

  private Expected moveMembers(int a, int b) {
    String selection = draw.any(words("min max byscore"));
    String request = "ZMOVE z%d z%d %s".formatted(a, b, selection);
    List<String> members = selection.equals("max") ? sorted(a).reversed() : sorted(a);
    String event = "zpop" + selection;
    long count = 1;
    if (selection.equals("byscore")) {
      int above = random.nextInt(-1, 3);
      int upTo = random.nextInt(4);
      request += " (" + above + " " + upTo;
      members =
          members.stream()
              .filter(each -> score(a, each) > above && score(a, each) <= upTo)
              .toList();
      event = "zrem";
      count = Long.MAX_VALUE;
    } else if (draw.oneIn(2)) {
      request = "B" + request + " 0.001";
    }
    if (draw.oneIn(2)) {
      count = count();
      request += " COUNT " + count;
    }
    if (a == b || members.isEmpty()) {
      return new Expected(request, NIL);
    }
    Map<String, Integer> before = Map.copyOf(scores.get(b));
    List<Object> pairs = new ArrayList<>();
    for (String member : members.stream().limit(count).toList()) {
      pairs.add(List.of(member, score(a, member)));
      scores.get(b).put(member, scores.get(a).remove(member));
    }
    List<String> events = new ArrayList<>(List.of(event + " z" + a));
    if (scores.get(a).isEmpty()) {
      events.add("del z" + a);
    }
    if (!scores.get(b).equals(before)) {
      events.add("zadd z" + b);
    }
    return new Expected(request, pairs, events);
  }

  private Expected countMembers() {
    boolean isUnion = draw.oneIn(2);
    int keys = 1 + random.nextInt(4);
    StringBuilder request = new StringBuilder((isUnion ? "SUNIONCARD " : "SDIFFCARD ") + keys);
    Set<String> result = new HashSet<>();
    for (int i = 0; i < keys; i++) {
      int key = random.nextInt(KEYS + 1);
      request.append(" s").append(key);
      Set<String> members = key == KEYS ? Set.of() : sets.get(key);
      boolean _ = isUnion || i == 0 ? result.addAll(members) : result.removeAll(members);
    }
    long limit = draw.oneIn(3) ? 0 : count();
    request.append(" LIMIT ").append(limit).append(isUnion && draw.oneIn(2) ? " APPROX" : "");
    return new Expected(
        request.toString(), limit == 0 ? result.size() : Math.min(limit, result.size()));
  }

  /** Reads all streams: from their start, as new entries of a group, or as its pending ones. */
  private Expected readStreams() {
    boolean isNew = draw.oneIn(3);
    boolean isHistory = !isNew && draw.oneIn(2);
    long entriesMax = count();
    long perStream = Math.min(random.nextInt(4), entriesMax);
    int bytesMax = 1 + random.nextInt(300);
    String request =
        "%s COUNT %d MAXCOUNT %d MAXSIZE %d STREAMS x0 x1 x2 %s"
            .formatted(
                isNew || isHistory ? "XREADGROUP GROUP g c" : "XREAD",
                perStream,
                entriesMax,
                bytesMax,
                isNew ? "> > >" : "0 0 0");
    List<Object> reply = new ArrayList<>();
    int total = 0;
    int bytes = 0;
    for (int key = 0; key < KEYS && total < entriesMax && (total == 0 || bytes < bytesMax); key++) {
      int next = isNew ? delivered[key] : 0;
      int end = isHistory ? delivered[key] : streams.get(key).size();
      if (next == end && !isHistory) {
        continue;
      }
      end = perStream == 0 ? end : (int) Math.min(end, next + perStream);
      bytes += header(2) + bulk("x" + key);
      List<Object> entries = new ArrayList<>();
      for (; next < end && total < entriesMax && (total == 0 || bytes < bytesMax); total++) {
        String value = streams.get(key).get(next++);
        entries.add(List.of(next + "-0", List.of("f", value)));
        bytes += 2 * header(2) + bulk(next + "-0") + bulk("f") + bulk(value);
      }
      bytes += header(entries.size());
      reply.add(List.of("x" + key, entries));
      delivered[key] += isNew ? entries.size() : 0;
    }
    return new Expected(request, reply.isEmpty() ? NIL : reply);
  }

  private static int header(int length) {
    return ("*" + length + "\r\n").length();
  }

  private static int bulk(String text) {
    return header(text.length()) + text.length() + 2;
  }
}
