package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Clients that send random commands to the master, in bursts. */
final class Workload {
  private static final String PREFIXES = "snbplhezgx";
  private static final int COMMAND_COST_BYTES = 1000;
  private static final int RACING_BATCHES = 6;
  private static final int RACING_VALUE_BYTES_MAX = 1000;

  /** Matches the error replies that a healthy server may give to the workload's commands. */
  private static final Pattern EXPECTED =
      Pattern.compile(
          "WRONGTYPE|OOM|READONLY|LOADING|EXECABORT|UNBLOCKED|NOGROUP|BUSYGROUP|INVALIDOBJ|ERR (no such key|index out of range|value is not|source and destination|hash value is not)");

  private final World world;
  private final Deployment deployment;
  private final Draw draw;
  private final PluginWorkload plugins;
  private final List<String> pipelines;
  private final int keys;
  private final int valueBytesMax;
  private final int bytesPerSecond;

  /** Creates a random workload, with its writes spread over {@code duration}. */
  Workload(
      World world, Deployment deployment, Draw draw, Duration duration, PluginWorkload plugins) {
    this.plugins = plugins;
    this.world = world;
    this.deployment = deployment;
    this.draw = draw;
    List<Commands> families = draw.someOf(List.of(Commands.values()));
    pipelines =
        Stream.concat(families.stream().flatMap(Commands::pipelines), plugins.pipelines().stream())
            .toList();
    keys = draw.logUniform(2, 200);
    valueBytesMax = draw.logUniform(2000, 60_000);
    bytesPerSecond = (int) (draw.logUniform(150_000, 1_200_000) / duration.toSeconds());
    world.trace(
        "workload: "
            + families
            + ", "
            + keys
            + " keys, values up to "
            + valueBytesMax
            + " bytes, "
            + bytesPerSecond
            + " bytes/s");
  }

  void start(BooleanSupplier isActive) {
    int clients = draw.between(1, 3);
    for (int i = 0; i < clients; i++) {
      var _ = world.spawn("client", () -> run(isActive, bytesPerSecond / clients));
    }
  }

  private void run(BooleanSupplier isActive, int rate) {
    while (isActive.getAsBoolean()) {
      Member master = deployment.master();
      try (RespClient client = master.connect()) {
        while (isActive.getAsBoolean() && master.equals(deployment.master())) {
          world.sleep(Duration.ofMillis(burst(master, client) * 1000 / rate));
        }
      } catch (IOException e) {
        world.sleep(Duration.ofMillis(100));
      }
    }
  }

  /**
   * Sends a burst of commands, and returns its cost, which the caller uses to limit the send rate.
   * The cost is the size of the commands in bytes, plus a fixed amount per command.
   */
  private long burst(Member master, RespClient client) throws IOException {
    List<List<String>> commands =
        drawCommands(draw.logUniform(1, 16), valueBytesMax / 100, valueBytesMax);
    long startedNanos = master.startedNanos();
    long bytes = 0;
    for (List<String> command : commands) {
      client.send(command.toArray(String[]::new));
      bytes += COMMAND_COST_BYTES + command.stream().mapToInt(String::length).sum();
    }
    if (draw.oneIn(30)) {
      // Occasionally simulate a client that is slow to read its replies.
      world.sleep(draw.millis(10, 1000));
    }
    readReplies(master, startedNanos, client, commands);
    return bytes;
  }

  /**
   * Starts a snapshot and sends writes right behind it, which meet keys that it has not saved yet.
   * Their values are small, so that there can be many.
   */
  void raceSnapshot() {
    Member master = deployment.master();
    long startedNanos = master.startedNanos();
    try (RespClient client = master.connect()) {
      for (int batch = 0; batch < RACING_BATCHES; batch++) {
        // The first batch creates keys.
        List<List<String>> commands = drawCommands(batch < 2 ? 16 : 4, 1, RACING_VALUE_BYTES_MAX);
        if (batch == 1) {
          commands.addFirst(List.of(draw.of("BGSAVE", "BGREWRITEAOF")));
        }
        client.sendAll(commands);
        readReplies(master, startedNanos, client, commands);
      }
    } catch (IOException e) {
      // The server is down.
    }
  }

  private List<List<String>> drawCommands(int count, int bytesMin, int bytesMax) {
    List<List<String>> commands = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      for (String template : draw.of(pipelines).split(" ; ", -1)) {
        commands.add(
            Stream.of(template.split(" ", -1))
                .map(word -> expand(word, bytesMin, bytesMax))
                .toList());
      }
    }
    return commands;
  }

  private void readReplies(
      Member master, long startedNanos, RespClient client, List<List<String>> commands)
      throws IOException {
    for (List<String> command : commands) {
      // A snapshot is refused while another one runs.
      if (client.read() instanceof Reply.Failure error && !command.getFirst().startsWith("BG")) {
        check(master, startedNanos, command.getFirst(), error.text());
      }
    }
  }

  private void check(Member master, long startedNanos, String command, String error) {
    boolean isTolerated =
        error.startsWith("MISCONF")
            && master.events.since(startedNanos, TIGHT_DISK, FAILING_DISK, FILE_REMOVED);
    master.require(
        isTolerated
            || EXPECTED.matcher(error).lookingAt()
            || plugins.errors().stream().anyMatch(error::startsWith),
        "replied to " + command + " with " + error);
  }

  private String expand(String word, int bytesMin, int bytesMax) {
    return switch (word) {
      case "$v" -> value(draw.logUniform(bytesMin, bytesMax));
      case "$j" ->
          "["
              + ("{\"n\":" + draw.between(10, 99) + "},").repeat(draw.logUniform(1, bytesMax / 9))
              + "0]";
      case "$m" -> "m" + draw.logUniform(1, 40);
      case "$n" -> Integer.toString(draw.between(1, 50));
      case "$t" -> Integer.toString(draw.logUniform(1, 10_000));
      case "$d" -> Integer.toString(draw.between(0, 2));
      case "@*" ->
          PREFIXES.charAt(draw.between(0, PREFIXES.length() - 1)) + ":" + draw.logUniform(1, keys);
      default -> word.startsWith("@") ? word.substring(1) + ":" + draw.logUniform(1, keys) : word;
    };
  }

  /** Returns a random value whose second half is compressible. */
  private String value(int length) {
    byte[] bytes = new byte[Math.ceilDiv(length, 2)];
    draw.random().nextBytes(bytes);
    return new String(Arrays.copyOf(bytes, length), StandardCharsets.ISO_8859_1);
  }
}
