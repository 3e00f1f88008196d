package dev.millrace.bench.servers;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The CPU time of each thread of a process at one moment, in nanoseconds, from the scheduler
 * ({@code /proc/PID/task/TID/schedstat}). It is exact for a thread that sleeps, and up to a timer
 * tick old for one that runs.
 *
 * <p>Immutable.
 */
public final class ThreadTimes {
  private record Task(String name, long nanos) {}

  private final Map<Path, Task> tasks = new HashMap<>();

  /** Reads the CPU times of the given process's threads. */
  public ThreadTimes(long pid) throws IOException {
    try (DirectoryStream<Path> all = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
      for (Path task : all) {
        read(task);
      }
    }
    if (tasks.isEmpty()) {
      throw new IOException("cannot read the CPU time in /proc/" + pid + "/task/*/schedstat");
    }
  }

  private void read(Path task) {
    try {
      String times = Files.readString(task.resolve("schedstat"));
      long nanos = Long.parseLong(times, 0, times.indexOf(' '), 10);
      tasks.put(task, new Task(Files.readString(task.resolve("comm")).strip(), nanos));
    } catch (IOException e) {
      // The thread has ended since it was listed.
    }
  }

  /** Whether the thread belongs to the JIT compiler. Linux truncates names to 15 characters. */
  public static boolean isCompiler(String name) {
    return name.contains(" CompilerThre");
  }

  /** The nanoseconds that the threads with such names have used since they started. */
  public long nanos(Predicate<String> name) {
    return tasks.values().stream()
        .filter(task -> name.test(task.name))
        .mapToLong(Task::nanos)
        .sum();
  }

  /** The nanoseconds used since an earlier reading, by thread name. */
  public Map<String, Long> since(ThreadTimes earlier) {
    Map<String, Long> used = new TreeMap<>();
    tasks.forEach((id, task) -> {
      Task before = earlier.tasks.get(id);
      used.merge(task.name, task.nanos - (before == null ? 0 : before.nanos), Long::sum);
    });
    return used;
  }
}
