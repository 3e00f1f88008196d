package dev.millrace.engine.integration.compatibility;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.integration.compatibility.CommandGrammar.Comparison;
import dev.millrace.engine.integration.compatibility.CommandGrammar.Template;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Pipelines the same random commands to two servers, and compares every reply. It uses several
 * pairs of connections, with one connection to each server. Half of the pairs use RESP3. Only one
 * pair has commands in flight at a time, so both servers see the same order.
 *
 * <p>Owned by: the test's thread.
 */
final class TwinClients implements AutoCloseable {
  private static final int PAIRS = 4;
  private static final int PIPELINE = 200;
  private static final int MALFORMED = 60;
  private static final int MULTI = 60;
  private static final int ENCODING = 5;
  private static final int SCRIPT = 40;
  private static final int HISTORY = 3_000;
  private static final int RELATED_SHOWN = 25;
  private static final int SHOWN_BEFORE = 60;
  private static final int TIMEOUT_MILLIS = 60_000;

  /** Number of differences to tolerate before failing. Raise it to find several in one run. */
  private static final int TOLERATED = Integer.getInteger("millrace.differential.tolerated", 0);

  private record Step(List<Object> command, byte[] bytes, Comparison comparison) {}

  /** A pair of connections: one to Millrace and one to Redis. */
  private static final class Pair implements AutoCloseable {
    final Socket our;
    final Socket their;
    final ReplyFrames ourReplies;
    final ReplyFrames theirReplies;
    boolean inMulti;

    Pair(int ours, int theirs) throws IOException {
      our = new Socket(InetAddress.getLoopbackAddress(), ours);
      their = new Socket(InetAddress.getLoopbackAddress(), theirs);
      for (Socket socket : new Socket[] {our, their}) {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
      }
      ourReplies = new ReplyFrames(our.getInputStream());
      theirReplies = new ReplyFrames(their.getInputStream());
    }

    @Override
    public void close() throws IOException {
      our.close();
      their.close();
    }
  }

  private final CommandGrammar grammar;
  private final SplittableRandom random;
  private final RandomArguments arguments;
  private final boolean scripts;
  private final List<Pair> pairs = new ArrayList<>();
  private final ArrayDeque<String> history = new ArrayDeque<>();
  private final Map<String, String> differences = new LinkedHashMap<>();

  /**
   * Connects to the two servers on the given ports.
   *
   * @param scripts whether to run some of the commands from inside Lua scripts
   */
  TwinClients(
      int ours, int theirs, CommandGrammar grammar, SplittableRandom random, boolean scripts)
      throws IOException {
    this.grammar = grammar;
    this.random = random;
    this.arguments = new RandomArguments(random);
    this.scripts = scripts;
    for (int i = 0; i < PAIRS; i++) {
      Pair pair = new Pair(ours, theirs);
      pairs.add(pair);
      if (i % 2 == 1) {
        byte[] hello = CommandRunner.encode("HELLO", "3");
        pair.our.getOutputStream().write(hello);
        pair.their.getOutputStream().write(hello);
        pair.ourReplies.next();
        pair.theirReplies.next();
      }
    }
  }

  /** Sends the given number of commands and compares the replies. */
  void run(long commands) throws IOException {
    for (long left = commands; left > 0; left -= PIPELINE) {
      Pair pair = pairs.get(random.nextInt(PAIRS));
      List<Step> steps = new ArrayList<>(PIPELINE);
      while (steps.size() < Math.min(left, PIPELINE)) {
        Step step = next(pair);
        steps.add(step);
        if (!pair.inMulti && arguments.chance(ENCODING)) {
          addEncoding(step.command, steps);
        }
      }
      exchange(pair, steps);
    }
  }

  /** Ends any open transactions, then fails if any replies differed during the run. */
  void finish() throws IOException {
    for (Pair pair : pairs) {
      if (pair.inMulti) {
        exchange(pair, List.of(step(List.of("EXEC"), Comparison.SAME)));
      }
    }
    if (!differences.isEmpty()) {
      throw new AssertionError(
          differences.size() + " kinds of differences\n" + String.join("\n", differences.values()));
    }
  }

  /** Adds an OBJECT ENCODING step for the command's key. */
  private static void addEncoding(List<Object> command, List<Step> steps) {
    command.stream()
        .skip(1)
        .filter(argument -> argument instanceof String text && text.matches("[a-z]+:\\d"))
        .findFirst()
        .ifPresent(key -> steps.add(step(List.of("OBJECT", "ENCODING", key), Comparison.SAME)));
  }

  private Step next(Pair pair) {
    if (pair.inMulti) {
      if (arguments.chance(6)) {
        pair.inMulti = false;
        return step(List.of(arguments.chance(8) ? "DISCARD" : "EXEC"), Comparison.SAME);
      }
      return generateStep(grammar.scriptable(random));
    }
    if (arguments.chance(MULTI)) {
      pair.inMulti = true;
      return step(List.of("MULTI"), Comparison.SAME);
    }
    if (scripts && arguments.chance(SCRIPT)) {
      String call = arguments.chance(3) ? "pcall" : "call";
      List<Object> command = new ArrayList<>();
      command.addAll(List.of("EVAL", "return redis." + call + "(unpack(ARGV))", "0"));
      Template template = grammar.scriptable(random);
      while (template.blocking()) {
        template = grammar.scriptable(random);
      }
      command.addAll(template.make(arguments));
      return step(command, Comparison.SAME);
    }
    return generateStep(grammar.any(random));
  }

  private Step generateStep(Template template) {
    List<Object> command = template.make(arguments);
    if (!template.fragile() && arguments.chance(MALFORMED)) {
      boolean any = template.comparison() == Comparison.SAME && command.size() > 1;
      int kind = any ? arguments.below(3) : 0;
      switch (kind) {
        case 0 -> command.add(arguments.edge());
        case 1 -> command.removeLast();
        default -> {
          int at = 1 + arguments.below(command.size() - 1);
          Object edge = arguments.edge();
          if (!RandomArguments.isFixedTypeKey(command.get(at))) {
            command.set(at, edge);
          }
        }
      }
    }
    return step(command, template.comparison());
  }

  private static Step step(List<Object> command, Comparison comparison) {
    return new Step(command, CommandRunner.encode(command.toArray()), comparison);
  }

  private void exchange(Pair pair, List<Step> steps) throws IOException {
    send(pair.our.getOutputStream(), steps);
    send(pair.their.getOutputStream(), steps);
    for (Step step : steps) {
      byte[] our;
      try {
        our = pair.ourReplies.next();
      } catch (IOException e) {
        throw new IOException("no reply to " + show(step.command), e);
      }
      byte[] their = pair.theirReplies.next();
      history.add(show(step.command));
      if (history.size() > HISTORY) {
        history.removeFirst();
      }
      if (!Replies.same(our, their, step.comparison)
          && !AcceptedDifferences.covers(step.command, our, their)) {
        reportDifference(step, our, their);
      }
    }
  }

  private static void send(OutputStream to, List<Step> steps) throws IOException {
    byte[] all = new byte[steps.stream().mapToInt(step -> step.bytes.length).sum()];
    int at = 0;
    for (Step step : steps) {
      System.arraycopy(step.bytes, 0, all, at, step.bytes.length);
      at += step.bytes.length;
    }
    to.write(all);
    to.flush();
  }

  private void reportDifference(Step step, byte[] our, byte[] their) {
    List<String> args = step.command.stream().map(TwinClients::show).toList();
    String kind = args.getFirst().toUpperCase(Locale.ROOT);
    List<String> all = List.copyOf(history);
    List<String> related =
        kind.equals("EXEC")
            ? all
            : all.stream()
                .filter(command ->
                    args.stream().anyMatch(arg -> arg.contains(":") && command.contains(arg)))
                .toList();
    int from = Math.max(0, Arrays.mismatch(our, their) - SHOWN_BEFORE);
    String report =
        "seed %s: %s\n  ours   %s\n  theirs %s\n  from byte %d of the reply on; after\n  %s"
            .formatted(
                DifferentialTest.SEED,
                show(step.command),
                show(Arrays.copyOfRange(our, from, our.length)),
                show(Arrays.copyOfRange(their, from, their.length)),
                from,
                String.join(
                    "\n  ",
                    related.subList(Math.max(0, related.size() - RELATED_SHOWN), related.size())));
    if (differences.putIfAbsent(kind, report) == null) {
      System.out.println("a difference: " + report);
      if (differences.size() > TOLERATED) {
        throw new AssertionError(report);
      }
    }
  }

  private static String show(List<Object> command) {
    return command.stream().map(TwinClients::show).collect(Collectors.joining(" "));
  }

  private static String show(Object argument) {
    String text =
        argument instanceof byte[] bytes
            ? new String(bytes, StandardCharsets.ISO_8859_1)
            : argument.toString();
    StringBuilder out = new StringBuilder();
    for (int i = 0; i < Math.min(text.length(), 400); i++) {
      char c = text.charAt(i);
      out.append(c < ' ' || c > '~' ? String.format("\\x%02x", (int) c) : c);
    }
    return text.isEmpty() ? "''" : out.toString();
  }

  @Override
  public void close() throws IOException {
    for (Pair pair : pairs) {
      pair.close();
    }
  }
}
