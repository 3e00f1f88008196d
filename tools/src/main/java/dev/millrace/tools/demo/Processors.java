package dev.millrace.tools.demo;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Assigns CPU cores: the last one to the replica, to simulate a separate machine, and the rest to
 * the master and its client. With one core or without {@code taskset}, nothing is pinned.
 *
 * @param all the cores that this process may use
 */
record Processors(List<Integer> all) {
  private static final Path TASKSET = Path.of("/usr/bin/taskset");
  private static final Path STATUS = Path.of("/proc/self/status");
  private static final String ALLOWED = "Cpus_allowed_list:";

  /** Reads this process's allowed cores from {@code /proc}. */
  static Processors ofThisProcess() throws IOException {
    if (!Files.isExecutable(TASKSET) || !Files.isReadable(STATUS)) {
      return new Processors(List.of());
    }
    try (Stream<String> lines = Files.lines(STATUS, StandardCharsets.UTF_8)) {
      return new Processors(
          lines
              .filter(line -> line.startsWith(ALLOWED))
              .findFirst()
              .map(line -> numbers(line.substring(ALLOWED.length()).strip()))
              .orElse(List.of()));
    }
  }

  /** Parses a CPU list: {@code 0-2,5} gives 0, 1, 2 and 5. */
  static List<Integer> numbers(String list) {
    List<Integer> numbers = new ArrayList<>();
    for (String range : list.split(",", -1)) {
      String[] ends = range.split("-", -1);
      int last = Integer.parseInt(ends[ends.length - 1]);
      IntStream.rangeClosed(Integer.parseInt(ends[0]), last).forEach(numbers::add);
    }
    return List.copyOf(numbers);
  }

  /** Whether the replica has a dedicated core. */
  boolean hasReplicaCore() {
    return all.size() > 1;
  }

  /** The {@code taskset} prefix for the replica's command line. */
  List<String> ofReplica() {
    return hasReplicaCore() ? prefix(all.subList(all.size() - 1, all.size())) : List.of();
  }

  /** The {@code taskset} prefix for the master's command line. */
  List<String> ofMaster() {
    return hasReplicaCore() ? prefix(masterCores()) : List.of();
  }

  private List<Integer> masterCores() {
    return all.subList(0, all.size() - 1);
  }

  private static List<String> prefix(List<Integer> numbers) {
    return List.of(TASKSET.toString(), "--cpu-list", list(numbers));
  }

  private static String list(List<Integer> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  /** Pins all threads of this process to the master's cores. */
  void confineThisProcess() throws IOException, InterruptedException {
    if (hasReplicaCore()) {
      pinThisProcess(masterCores());
    }
  }

  /** Undoes {@link #confineThisProcess}. */
  void releaseThisProcess() throws IOException, InterruptedException {
    if (hasReplicaCore()) {
      pinThisProcess(all);
    }
  }

  private static void pinThisProcess(List<Integer> numbers)
      throws IOException, InterruptedException {
    new ProcessBuilder(
            TASKSET.toString(),
            "--all-tasks",
            "--cpu-list",
            "--pid",
            list(numbers),
            Long.toString(ProcessHandle.current().pid()))
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
  }
}
