package dev.millrace.tools.requests;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.testing.Peer;
import dev.millrace.tools.requests.Episode.Outcome;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Compares the outcomes of episodes with those on Redis. */
final class Comparison implements AutoCloseable {
  /**
   * Where docs/reference/compatibility.md allows other outcomes. Matched against "request => our
   * reply <> Redis's reply".
   */
  private static final Pattern DOCUMENTED =
      Pattern.compile(
          """
          # Internals, and commands that are refused here.
            ^(dump|object|memory|pfdebug|migrate|trimslots)\\s
          # Replies that depend on time.
          | ^xinfo\\sstream.*=>\\s[*%].*(seen-time|iids-added..:[1-9])
          | ^xreadgroup.*CLAIM.*=>\\s[*%].*<>\\s[*%]
          # Orders that Redis leaves undefined.
          | ^(sort.*BY.*ALPHA | sort\\S*\\s\\S*}set.*BY | z.*(lex|LEX)) .*=>\\s[*:].*<>\\s[*:]
          # Valkey's options.
          | ^geosearch.*BYPOLYGON | ^hsetex.*\\s[NX]X | ^zscan.*NOSCORES | ^bitcount.*<>.*syntax
          | ^increx.*\\s[NX]X.*<>.*syntax | ^move(\\s\\S*){3,}\\s=>.*<>.*([Ww]rong\\snumber|EXECABORT)
          # Options of Redis 8.10.
          | ^xread.*MAX(COUNT|SIZE).*<>.*syntax
          # Calls that only Redis 7.0 accepts.
          | <>.*invalid\\scursor | ^bit(count|pos).*=>\\s(\\*1..)?:.*<>.*-ERR
          # A value that has expired is not parsed.
          | ^restore.*ABSTTL.*=>.*OK.*<>.*Bad\\sdata
          # In Redis, the end of the TTL wraps into the past.
          | ^restore.*9223372036854775807.*=>.*OK.*<>.*OK
          # A field's expiry needs memory.
          | ^hp?expire(at)?\\s.*=>\\s-(OOM|EXECABORT)
          # Which of several mistakes is reported.
          | ^(increx|msetex).*=>.*-ERR.*<>.*-[A-Z]{3}
          # Bugs of Redis: a second reply, and an index that overflows.
          | ^set.*IFD.*GET.*=>.*hexadecimal | ^l(set|index).*922337203685477580
          | ^lset\\s\\S*\\s4294967296\\s.*=>.*out\\sof\\srange.*<>.*OK
          """,
          Pattern.DOTALL | Pattern.COMMENTS);

  /** The commands for which Redis, as documented, can treat an expired field as present. */
  static final String USES_EXPIRED_FIELDS = "hm?set|hsetex|hdel|hp?expire(at)?";

  /** The end of a relative TTL. Drawn absolute times are round or near a power of two. */
  private static final Pattern RELATIVE_END =
      Pattern.compile(":(?![34]0{9}|214748364[78]|4294967296)\\d{10,}");

  private final Peer redis;
  private final Player player;
  private final Map<Command, Boolean> known = new HashMap<>();
  private final Map<String, String> differences = new TreeMap<>();
  private long lastPlayedMillis = System.currentTimeMillis();
  private int played;
  private int compared;

  Comparison(Peer redis) {
    this.redis = redis;
    this.player = new Player(redis.port());
  }

  /**
   * Compares step by step, until chance, time or a difference may have made the datasets differ.
   */
  void add(Episode episode, List<Outcome> ours) {
    List<Outcome> theirs = player.play(episode, Step::forRedis);
    // Both servers have played this episode since Redis finished the previous one.
    long toleranceMillis = System.currentTimeMillis() - lastPlayedMillis;
    lastPlayedMillis += toleranceMillis;
    played += theirs.size();
    List<Step> steps = episode.all();
    if (!ours.getFirst().equals(theirs.getFirst())
        && (hasTimedOut(ours.getFirst()) || hasTimedOut(theirs.getFirst()))) {
      return;
    }
    for (int i = 0; i < steps.size(); i++) {
      Step step = steps.get(i);
      Outcome our = ours.get(i);
      Outcome their = theirs.get(i);
      boolean setsTtl = i > 0 && (setsTtl(step, our) || setsTtl(step, their));
      // After a TTL of a few milliseconds, the outcomes depend on time.
      boolean isShort = setsTtl && !Collections.disjoint(step.request(), RequestDraw.SMALL);
      boolean isEqual =
          (normal(step, our).equals(normal(step, their))
                  || isSameExpiry(step, our, their, toleranceMillis))
              && (i == 0 || events(step, our).equals(events(step, their)));
      // A short TTL can end while the command runs.
      boolean hasEnded =
          setsTtl
              && (step.request().contains("1") || hasExpiry(our) || hasExpiry(their))
              && our.error().equals(their.error());
      if (isEqual) {
        compared++;
      } else if (!hasEnded && !isExcused(step, our, their)) {
        differences.putIfAbsent(
            step.command().fullName() + our.error(),
            "%s, RESP%d, %s => %s | %s"
                .formatted(episode.condition(), episode.protocol(), step, our, their)
                .replace("\r\n", " "));
      }
      if (isShort
          || (!isEqual
              && step.command().isWrite()
              && (our.error().isEmpty() || their.error().isEmpty()))) {
        return;
      }
    }
  }

  /** Whether the replies differ only because Redis was given a relative TTL later. */
  private static boolean isSameExpiry(Step step, Outcome our, Outcome their, long toleranceMillis) {
    String name = step.command().name();
    long tolerance =
        name.contains("pexpire") ? toleranceMillis : Math.ceilDiv(toleranceMillis, 1000);
    List<String> ours = our.reply().lines().toList();
    List<String> theirs = their.reply().lines().toList();
    return name.endsWith("expiretime")
        && ours.size() == theirs.size()
        && IntStream.range(0, ours.size())
            .allMatch(i -> isWithin(ours.get(i), theirs.get(i), tolerance));
  }

  private static boolean isWithin(String our, String their, long tolerance) {
    if (!RELATIVE_END.matcher(our).matches() || !RELATIVE_END.matcher(their).matches()) {
      return our.equals(their);
    }
    long later = Long.parseLong(their.substring(1)) - Long.parseLong(our.substring(1));
    return later >= 0 && later <= tolerance;
  }

  private static List<String> events(Step step, Outcome outcome) {
    List<String> all = outcome.events();
    if (step.command().name().matches("hm?get|hexists|hstrlen|hsetnx|hincrby.*")
        && all.size() > 1
        && all.get(1).equals(all.getFirst().replaceFirst("^hexpired", "del"))) {
      // Redis 8.8 omits the event of the last field.
      return all.subList(1, all.size());
    }
    // SORT looks up its patterns in the order of a hash table.
    return step.command().name().startsWith("sort")
        ? outcome.events().stream().sorted().toList()
        : outcome.events();
  }

  /** Whether something expired after the first event of a step. */
  private static boolean hasExpiry(Outcome outcome) {
    return outcome.events().stream().skip(1).anyMatch(event -> event.matches("(?s)h?expired .*"));
  }

  private static boolean hasTimedOut(Outcome outcome) {
    return outcome.reply().matches("[*$]-1\r\n");
  }

  private static boolean setsTtl(Step step, Outcome outcome) {
    return outcome.events().stream()
        .anyMatch(event ->
            event.matches("(?s)(hexpire|expired?) .*")
                || (event.startsWith("restore ") && !step.request().get(2).equals("0")));
  }

  private static List<String> normal(Step step, Outcome outcome) {
    return step.command().tips().contains("nondeterministic_output_order")
        ? outcome.reply().lines().sorted().toList()
        : List.of(outcome.reply());
  }

  private boolean isExcused(Step step, Outcome our, Outcome their) {
    Command command = step.command();
    boolean isRandom =
        command.tips().contains("nondeterministic_output")
            && our.error().equals(their.error())
            && (command.isWrite() || our.events().equals(their.events()));
    boolean isRefusedByOnce =
        step.context() == Step.Context.ONCE
            && !our.error().isEmpty()
            && (!their.error().isEmpty() || our.error().contains("MILLRACE ONCE"));
    return isRandom
        || isRefusedByOnce
        || !isKnown(command)
        || DOCUMENTED
            .matcher(
                String.join(" ", step.request()) + " => " + our.reply() + " <> " + their.reply())
            .find();
  }

  private boolean isKnown(Command command) {
    return known.computeIfAbsent(
        command,
        _ -> !redis.client().text("COMMAND", "INFO", command.fullName()).equals("[(nil)]"));
  }

  void assertNoDifference() {

    assertThat(differences.values()).as("one example of each kind of difference").isEmpty();
    assertThat(compared).as("steps with equal outcomes").isGreaterThan(played / 3);
  }

  @Override
  public void close() {
    player.close();
  }
}
