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

/** Compares the outcomes of episodes with those on Redis. */
final class Comparison implements AutoCloseable {
  /**
   * Where docs/compatibility.md allows other outcomes. Matched against "request => our reply <>
   * Redis's reply".
   */
  private static final Pattern DOCUMENTED =
      Pattern.compile(
          """
          # Internals, and commands that are refused here.
            ^(dump|object|memory|pfdebug|migrate|trimslots)\\s
          # Replies that depend on time.
          | ^xinfo\\sstream.*=>\\s[*%].*(seen-time|iids-added..:[1-9])
          | ^xreadgroup.*CLAIM.*=>\\s[*%].*<>\\s[*%]
          # The end of a relative TTL, on both sides. Drawn absolute times are round, and must be equal.
          | ^h?p?expiretime.*=>.*:(?![34]0{9})\\d{10}.*<>.*:(?![34]0{9})\\d{10}
          # Orders that Redis leaves undefined.
          | ^(sort.*BY.*ALPHA | sort\\S*\\s\\S*}set.*BY | z.*(lex|LEX)) .*=>\\s[*:].*<>\\s[*:]
          # Valkey's options.
          | ^geosearch.*BYPOLYGON | ^hsetex.*\\s[NX]X | ^zscan.*NOSCORES | ^bitcount.*<>.*syntax
          # Calls that only Redis 7.0 accepts.
          | ^lrem.*-9223372036854775808 | <>.*invalid\\scursor | ^bit(count|pos).*=>\\s(\\*1..)?:.*<>.*-ERR
          # A field's expiry needs memory.
          | ^hp?expire(at)?\\s.*=>\\s-(OOM|EXECABORT)
          # Which of several mistakes is reported.
          | ^(increx|msetex).*=>.*-ERR.*<>.*-[A-Z]{3}
          # Bugs of Redis: a second reply, and an index that overflows.
          | ^set.*IFD.*GET.*=>.*hexadecimal | ^l(set|index).*922337203685477580
          """,
          Pattern.DOTALL | Pattern.COMMENTS);

  private final Peer redis;
  private final Player player;
  private final Map<Command, Boolean> known = new HashMap<>();
  private final Map<String, String> differences = new TreeMap<>();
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
      boolean setsTtl = i > 0 && (setsTtl(our) || setsTtl(their));
      // With a TTL of a few milliseconds, even the notifications of this step depend on time.
      boolean isShort = setsTtl && !Collections.disjoint(step.request(), RequestDraw.SMALL);
      boolean isEqual =
          normal(step, our).equals(normal(step, their))
              && (isShort || i == 0 || events(step, our).equals(events(step, their)));
      // A TTL of 1 ms can end while the command runs.
      boolean hasEnded =
          setsTtl && step.request().contains("1") && our.error().equals(their.error());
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

  /** SORT looks up its patterns in the order of a hash table. */
  private static List<String> events(Step step, Outcome outcome) {
    return step.command().name().startsWith("sort")
        ? outcome.events().stream().sorted().toList()
        : outcome.events();
  }

  private static boolean hasTimedOut(Outcome outcome) {
    return outcome.reply().matches("[*$]-1\r\n");
  }

  private static boolean setsTtl(Outcome outcome) {
    return outcome.events().stream().anyMatch(event -> event.contains("expire"));
  }

  private static List<String> normal(Step step, Outcome outcome) {
    return step.command().tips().contains("nondeterministic_output_order")
        ? outcome.reply().lines().sorted().toList()
        : List.of(outcome.reply());
  }

  private boolean isExcused(Step step, Outcome our, Outcome their) {
    Command command = step.command();
    boolean isRandom =
        command.tips().contains("nondeterministic_output") && our.error().equals(their.error());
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
