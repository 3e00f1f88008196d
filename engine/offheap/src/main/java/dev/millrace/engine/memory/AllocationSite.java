package dev.millrace.engine.memory;

import java.lang.StackWalker.StackFrame;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A short stack trace of the code that allocated or freed a block, without the allocator's own
 * frames. Equal traces share one object, because a test makes millions of allocations from a
 * handful of places.
 *
 * @param text one line per stack frame
 */
record AllocationSite(String text) {
  /** Placeholder for a call site that was not recorded. */
  static final AllocationSite NOT_RECORDED =
      new AllocationSite("\n    (not noted: -Dmillrace.memory.sites=true notes every call)");

  private static final int DEPTH = 6;
  private static final int SKIPPED_DEPTH = 6;

  /**
   * The stack depth is deliberately overestimated a little, so that the walker fetches all frames
   * in one batch. This makes a walk twice as fast.
   */
  private static final StackWalker WALKER =
      StackWalker.getInstance(Set.of(), DEPTH + SKIPPED_DEPTH);

  private static final Set<String> SKIPPED =
      Set.of(
          SlabAllocator.class.getName(),
          CheckedHeap.class.getName(),
          CheckedMemory.class.getName(),
          Region.class.getName(),
          Memory.class.getName(),
          AllocationSite.class.getName());
  private static final ConcurrentHashMap<Long, AllocationSite> KNOWN = new ConcurrentHashMap<>();

  /** Returns the current call site, skipping the allocator's own stack frames. */
  static AllocationSite here() {
    long key =
        WALKER.walk(frames -> {
          long hash = 0;
          int taken = 0;
          Iterator<StackFrame> i = frames.iterator();
          while (i.hasNext() && taken < DEPTH) {
            StackFrame frame = i.next();
            String type = frame.getClassName();
            if (taken > 0 || !SKIPPED.contains(type)) {
              hash = (hash * 31 + type.hashCode()) * 31 + frame.getMethodName().hashCode();
              hash = hash * 31 + frame.getByteCodeIndex();
              taken++;
            }
          }
          return hash;
        });
    AllocationSite known = KNOWN.get(key);
    if (known == null) {
      known = new AllocationSite(describe());
      KNOWN.put(key, known);
    }
    return known;
  }

  private static String describe() {
    List<String> lines =
        WALKER.walk(frames ->
            frames
                .dropWhile(frame -> SKIPPED.contains(frame.getClassName()))
                .limit(DEPTH)
                .map(frame -> "\n    at " + frame.toStackTraceElement())
                .collect(Collectors.toList()));
    return String.join("", lines);
  }

  @Override
  public String toString() {
    return text;
  }
}
