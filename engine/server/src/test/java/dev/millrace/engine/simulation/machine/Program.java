package dev.millrace.engine.simulation.machine;

import dev.millrace.backlog.SystemCall;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A simulated process, which owns its threads, mapped memory and server log. */
final class Program {
  private static final SystemCall MUNMAP = SystemCall.returningInt("munmap");

  final Set<Fiber> fibers = new LinkedHashSet<>();
  final List<String> log = new ArrayList<>();
  final List<Consumer<String>> logListeners = new ArrayList<>();
  final List<Runnable> whenFreed = new ArrayList<>();

  /** While the process is frozen, the threads that would have run. Otherwise null. */
  @Nullable List<Fiber> frozen;

  private final String name;

  /** Maps the start address of each mapped range to its end. */
  private final TreeMap<Long, Long> mapped = new TreeMap<>();

  private long mappedBytes;
  private long mappedBytesMax;
  private boolean ended;

  Program(String name) {
    this.name = name;
  }

  String name() {
    return name;
  }

  boolean hasEnded() {
    return ended;
  }

  /** Terminates the process; its threads are never scheduled again. */
  void end() {
    ended = true;
  }

  void mapped(long address, long bytes) {
    mapped.put(address, address + bytes);
    mappedBytes += bytes;
    mappedBytesMax = Math.max(mappedBytesMax, mappedBytes);
  }

  boolean hasThread(String threadName) {
    return fibers.stream().anyMatch(fiber -> fiber.thread.getName().equals(threadName));
  }

  long mappedBytes() {
    return mappedBytes;
  }

  long mappedBytesMax() {
    return mappedBytesMax;
  }

  void unmapped(long address, long bytes) {
    long end = address + bytes;
    for (Map.Entry<Long, Long> range = mapped.lowerEntry(end);
        range != null && range.getValue() > address;
        range = mapped.lowerEntry(end)) {
      mapped.remove(range.getKey());
      mappedBytes -= Math.min(end, range.getValue()) - Math.max(address, range.getKey());
      if (range.getKey() < address) {
        mapped.put(range.getKey(), address);
      }
      if (range.getValue() > end) {
        mapped.put(end, range.getValue());
      }
    }
  }

  /**
   * Frees the threads and memory of the process. Must not be called while one of its threads is
   * running.
   */
  void free() {
    for (Fiber fiber : fibers) {
      VirtualThreads.discard(fiber.thread);
    }
    fibers.clear();
    whenFreed.forEach(Runnable::run);
    whenFreed.clear();
    mapped.forEach((start, end) -> MUNMAP.call(start, end - start));
    mapped.clear();
  }
}
