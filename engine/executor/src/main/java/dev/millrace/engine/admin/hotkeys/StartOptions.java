package dev.millrace.engine.admin.hotkeys;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.pipeline.SlotCheck;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of HOTKEYS START.
 *
 * @param durationMillis {@code Long.MAX_VALUE} to track until HOTKEYS STOP
 * @param slots null for all slots
 */
record StartOptions(
    boolean cpu,
    boolean net,
    int count,
    long durationMillis,
    int sampleRatio,
    @Nullable BitSet slots) {
  private static final int FIRST_METRIC = 4;

  /**
   * Parses the arguments of HOTKEYS START.
   *
   * @param cluster null if this server is not a cluster node
   */
  static StartOptions of(Call call, @Nullable SlotCheck cluster) {
    List<String> metrics = metrics(call);
    int count = 10;
    long durationMillis = Long.MAX_VALUE;
    int sampleRatio = 1;
    BitSet slots = null;
    int at = FIRST_METRIC + metrics.size();
    for (; at + 1 < call.argc(); at += 2) {
      switch (call.keyword(at)) {
        case "count" -> count = number(call, at + 1, 1, 64, "COUNT must be between 1 and 64");
        case "duration" ->
            durationMillis =
                1000L
                    * number(call, at + 1, 1, 1_000_000, "DURATION must be between 1 and 1000000");
        case "sample" ->
            sampleRatio =
                number(call, at + 1, 1, Integer.MAX_VALUE, "SAMPLE ratio must be positive");
        case "slots" -> {
          if (slots != null) {
            throw new CommandError("ERR SLOTS parameter already specified");
          }
          slots = slots(call, at + 1, cluster);
          at += slots.cardinality();
        }
        default -> throw CommandError.SYNTAX;
      }
    }
    if (at < call.argc()) {
      throw CommandError.SYNTAX;
    }
    return new StartOptions(
        metrics.contains("cpu"),
        metrics.contains("net"),
        count,
        durationMillis,
        sampleRatio,
        slots);
  }

  /**
   * Parses the METRICS list. As in Redis, an unknown metric is ignored if the list also has a valid
   * one.
   */
  private static List<String> metrics(Call call) {
    if (call.argc() < FIRST_METRIC || !call.keyword(2).equals("metrics")) {
      throw new CommandError("ERR METRICS parameter is required");
    }
    int end = FIRST_METRIC + number(call, 3, 1, 2, "METRICS count must be > 0 and <= 2");
    if (end > call.argc()) {
      throw new CommandError("ERR METRICS count does not match number of metric types provided");
    }
    List<String> metrics = IntStream.range(FIRST_METRIC, end).mapToObj(call::keyword).toList();
    if (!metrics.contains("cpu") && !metrics.contains("net")) {
      throw new CommandError("ERR METRICS no valid metrics passed. Supported: CPU|NET");
    }
    if (Set.copyOf(metrics).size() < metrics.size()) {
      throw new CommandError(
          "ERR METRICS "
              + metrics.getFirst().toUpperCase(Locale.ROOT)
              + " defined more than once!");
    }
    return metrics;
  }

  private static BitSet slots(Call call, int countAt, @Nullable SlotCheck cluster) {
    if (cluster == null) {
      throw new CommandError("ERR SLOTS parameter cannot be used in non-cluster mode");
    }
    int last =
        countAt
            + number(
                call, countAt, 1, SlotHashing.SLOTS, "SLOTS count must be between 1 and 16384");
    if (last >= call.argc()) {
      throw new CommandError("ERR not enough slot numbers provided");
    }
    BitSet slots = new BitSet();
    for (int i = countAt + 1; i <= last; i++) {
      int slot = number(call, i, 0, SlotHashing.SLOTS - 1, "Invalid or out of range slot");
      if (!cluster.isOwnedByShard(slot)) {
        throw new CommandError("ERR slot " + slot + " not handled by this node");
      }
      if (slots.get(slot)) {
        throw new CommandError("ERR duplicate slot number");
      }
      slots.set(slot);
    }
    return slots;
  }

  private static int number(Call call, int argument, int min, int max, String errorMessage) {
    CommandError error = new CommandError("ERR " + errorMessage);
    long value = call.longArgument(argument, error);
    if (value < min || value > max) {
      throw error;
    }
    return (int) value;
  }
}
