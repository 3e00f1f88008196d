package dev.millrace.bench.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** The time of all cores since boot, and the part that the hypervisor took (proc_stat(5)). */
public record MachineTimes(long ticks, long stealTicks) {
  /** The guest times that follow are already counted as user and nice time. */
  private static final int COLUMNS_UP_TO_STEAL = 8;

  public static MachineTimes now() throws IOException {
    return parse(Files.readAllLines(Path.of("/proc/stat")).getFirst());
  }

  static MachineTimes parse(String cpuLine) {
    long[] columns =
        Arrays.stream(cpuLine.split(" +", -1))
            .skip(1)
            .limit(COLUMNS_UP_TO_STEAL)
            .mapToLong(Long::parseLong)
            .toArray();
    return new MachineTimes(Arrays.stream(columns).sum(), columns[COLUMNS_UP_TO_STEAL - 1]);
  }

  public double stealPercentSince(MachineTimes before) {
    return 100.0 * (stealTicks - before.stealTicks) / (ticks - before.ticks);
  }
}
