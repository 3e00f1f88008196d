package dev.millrace.tools.requests;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Draws requests from a command's declaration, and makes mistakes in a third of them. */
final class RequestDraw {
  /** Numbers that are also database indexes. */
  static final List<String> SMALL = words("0 1 1 2 2 3 10 100");

  private static final List<String> EDGES =
      List.of(
          "",
          " ",
          "-1",
          "-0",
          "01",
          "+1",
          "1.5",
          "1e3",
          "1e400",
          "nan",
          "inf",
          "-inf",
          "65536",
          "2147483647",
          "2147483648",
          "4294967296",
          "9223372036854775807",
          "-9223372036854775808",
          "18446744073709551616",
          "(",
          "[",
          "*",
          "\u00ff\u00fe",
          "a\r\nb",
          "%s'\"",
          "x".repeat(70));
  private static final List<String> TEXTS = words("a a b b c 1 2 10 -5 2.5");
  private static final List<String> TYPES =
      words("string bitmap hyperloglog list hash set sorted-set geo stream");

  /** RESTORE payloads with valid checksums: a string, a list, a hash and a truncated hash. */
  private static final List<String> PAYLOADS =
      Stream.of(
              "0001610a00bffeef9b8f367db4",
              "010101610a00f5b052938dc0e462",
              "0401016101620a0070cd45b7bce5883a",
              "0402016101620a0066fd42929703739d")
          .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.ISO_8859_1))
          .toList();

  /** Likely values by the name of a string argument. Without an entry it gets {@link #TEXTS}. */
  private static final List<Map.Entry<Pattern, List<String>>> VOCABULARY =
      List.of(
          entry("(.*[-_])?id|threshold", "0 1-1 2-0 3 9-* 20-1 $ > >"),
          entry("start|stop|end|min|max|from.*|to.*", "- + - + 0 -1 2 (1 [a (c"),
          Map.entry(Pattern.compile("serialized-value"), PAYLOADS),
          entry("group.*", "a"),
          entry(".*time", "0 0 100000"),
          entry("function", "run"),
          entry("path", "$ $ . $.a .a $..a $[0] $.* $[-1:] $[?(@>1)]"),
          entry("value|json.*", "a 1 2 2.5 true \"a\" [1,2,[3]] {\"a\":[1,\"b\"],\"b\":{\"a\":2}}"),
          entry("encoding", "u8 i5 i64 u63"),
          entry(".*pattern", "* a* ? [a-b] weight:* # nosort"),
          entry("filter.*", "a=b a=a a!=b a=(a,b)"),
          entry(
              "script",
              "return(1) return{KEYS,ARGV} error(ARGV[1]) return(redis.call('TYPE',KEYS[1]))"));

  /**
   * Fixed first arguments for the commands whose purpose is to stop the server, to change its role
   * or to connect somewhere. They keep the test from reaching any other address.
   */
  private static final Map<String, List<String>> DISARMED =
      Map.of(
          "shutdown",
          words("ABORT"),
          "failover",
          words("ABORT"),
          "client|pause",
          words("0"),
          "replicaof",
          words("127.0.0.1 no-port"),
          "slaveof",
          words("127.0.0.1 no-port"),
          "cluster|meet",
          words("127.0.0.1 no-port"),
          "sentinel|monitor",
          words("a 127.0.0.1 no-port"),
          "migrate",
          words("127.0.0.1 no-port {t}absent 0 no-timeout"));

  private final SplittableRandom random;

  RequestDraw(SplittableRandom random) {
    this.random = random;
  }

  static List<String> words(String line) {
    return List.of(line.split(" "));
  }

  private static Map.Entry<Pattern, List<String>> entry(String names, String values) {
    return Map.entry(Pattern.compile(names, Pattern.CASE_INSENSITIVE), words(values));
  }

  /** Commands of one family work on the same keys. */
  static String family(Command command) {
    int dot = command.fullName().indexOf('.');
    return dot < 0 ? command.group() : command.fullName().substring(0, dot);
  }

  <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  List<String> of(Command command) {
    List<String> request = new ArrayList<>(List.of(command.fullName().split("\\|")));
    List<String> arguments = new ArrayList<>();
    // All repetitions of a request share one count, so that it matches arguments such as numkeys.
    // The higher it is, the fewer options are given.
    int count = 1 + random.nextInt(3);
    command.arguments().forEach(each -> add(each, family(command), count, arguments));
    while (request.size() + arguments.size() < Math.abs(command.arity())) {
      arguments.add(any(TEXTS));
    }
    while (oneIn(3)) {
      spoil(arguments);
    }
    List<String> fixed = DISARMED.getOrDefault(command.fullName(), List.of());
    request.addAll(fixed);
    request.addAll(arguments.subList(Math.min(fixed.size(), arguments.size()), arguments.size()));
    return request;
  }

  private void add(Argument argument, String family, int count, List<String> to) {
    if (argument.flags().contains("optional") && !oneIn(1 + count * count)) {
      return;
    }
    int times = argument.flags().contains("multiple") ? count : 1;
    for (int i = 0; i < times; i++) {
      if (!argument.token().isEmpty() && (i == 0 || argument.flags().contains("multiple_token"))) {
        to.add(argument.token());
      }
      switch (argument.type()) {
        case "pure-token" -> {}
        case "oneof" -> add(any(argument.parts()), family, count, to);
        case "block" -> argument.parts().forEach(part -> add(part, family, count, to));
        case "key" ->
            to.add(
                "{t}"
                    + (family.equals("generic") || oneIn(12) ? any(TYPES) : family)
                    + any(words("1 1 1 2 2 3")));
        case "integer" ->
            to.add(
                argument.name().startsWith("num")
                    ? Integer.toString(count)
                    : oneIn(8) ? "-2" : any(SMALL));
        case "double" -> to.add(any(words("0 1 2 -3 0.5 0.01 0.25 13.4 52.5 5000")));
        case "unix-time" -> to.add(any(words("1 4000000000 4000000000000")));
        default -> to.add(text(argument.name()));
      }
    }
  }

  private String text(String name) {
    return any(
        VOCABULARY.stream()
            .filter(each -> each.getKey().matcher(name).matches())
            .findFirst()
            .map(Map.Entry::getValue)
            .orElse(TEXTS));
  }

  private void spoil(List<String> arguments) {
    if (arguments.isEmpty()) {
      arguments.add(any(EDGES));
      return;
    }
    int at = random.nextInt(arguments.size());
    switch (random.nextInt(9)) {
      case 0 -> arguments.remove(at);
      case 1 -> arguments.subList(at, arguments.size()).clear();
      case 2 -> arguments.add(arguments.get(at));
      case 3 -> arguments.addAll(List.copyOf(arguments.subList(at, arguments.size())));
      case 4 -> Collections.swap(arguments, at, random.nextInt(arguments.size()));
      case 5 -> arguments.add(at + 1, any(EDGES));
      default -> arguments.set(at, any(EDGES));
    }
  }
}
