package dev.millrace.tools.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** A write load in which data goes as fast as it arrives. One pipeline allocates about 1 MB. */
enum Load {
  EVICTING_CACHE_OF_COLLECTIONS("allkeys-lru"),
  SHORT_TTLS("volatile-ttl"),
  REBUILT_COLLECTIONS("noeviction"),
  TRIMMED_LISTS_AND_STREAMS("noeviction"),
  DRIFTING_SIZES("allkeys-lru"),
  REPEATED_FLUSHES("noeviction");

  private static final String PADDING = "v".repeat(500);

  /** Under {@code noeviction} the live data always fits, so an OOM reply is a fault. */
  final String policy;

  Load(String policy) {
    this.policy = policy;
  }

  /**
   * The commands of one pipeline.
   *
   * @param scale how many times larger than in CI the dataset is; the load lasts as much longer
   */
  List<List<Object>> pipeline(int number, int scale) {
    SplittableRandom random = new SplittableRandom(number);
    int step = number / scale;
    boolean endsStep = number % scale == scale - 1;
    List<List<Object>> commands = new ArrayList<>();
    commands.addAll(
        switch (this) {
          case EVICTING_CACHE_OF_COLLECTIONS -> times(10, i -> collection(i, number + ":" + i));
          case SHORT_TTLS -> times(2000, i -> List.of("SET", number + ":" + i, PADDING, "PX", 50));
          case REBUILT_COLLECTIONS ->
              step == 0
                  ? times(2000, i -> List.of("ZADD", "scores", i, number + PADDING + i))
                  : times(endsStep ? 1 : 0, _ -> List.of("ZUNIONSTORE", "ranking", 1, "scores"));
          case TRIMMED_LISTS_AND_STREAMS ->
              times(
                  2000,
                  i ->
                      i % 2 == 0
                          ? List.of("RPUSH", "list", PADDING)
                          : List.of("XADD", "stream", "*", "field", PADDING));
          case DRIFTING_SIZES -> {
            String value = "v".repeat(200 + step % 60 * 25);
            yield times(1000, _ -> List.of("SET", "k" + random.nextInt(40_000 * scale), value));
          }
          case REPEATED_FLUSHES -> times(2000, i -> List.of("SET", number + ":" + i, PADDING));
        });
    if (endsStep && step % 8 == 3 && this == TRIMMED_LISTS_AND_STREAMS) {
      commands.add(List.of("LTRIM", "list", -100, -1));
      commands.add(List.of("XTRIM", "stream", "MAXLEN", 100));
    } else if (endsStep && step % 8 == 3 && this == REPEATED_FLUSHES) {
      commands.add(List.of("FLUSHALL", "ASYNC"));
    }
    commands.add(List.of("SET", "last", number));
    return commands;
  }

  private static List<List<Object>> times(int count, IntFunction<List<Object>> command) {
    return IntStream.range(0, count).mapToObj(command).toList();
  }

  private static List<Object> collection(int kind, String key) {
    List<Object> command = new ArrayList<>(List.of(kind % 2 == 0 ? "HSET" : "ZADD", key));
    for (int i = 0; i < 200; i++) {
      command.addAll(List.of(i, PADDING + i));
    }
    return command;
  }
}
