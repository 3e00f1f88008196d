package dev.millrace.engine.limits;

import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.net.ProcessMemory;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.pipeline.Periodic;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents clients from exhausting the Java heap, which would kill the process. Keys and values are
 * off-heap; the heap holds clients and their state: subscriptions, watched keys, blocked commands
 * and scripts. When the heap is nearly full, commands that add such state are rejected. If it fills
 * further, new connections are rejected too.
 *
 * <p>Heap usage includes garbage, so this class triggers a GC to measure the live data. It also
 * does so when much garbage has piled up, because the JVM would first grow the heap to its maximum.
 *
 * <p>Owned by: executor thread.
 */
final class HeapGuard implements Gatekeeper, Periodic {

  private enum Headroom {
    ENOUGH,
    LITTLE,
    NONE
  }

  private static final Logger LOG = LoggerFactory.getLogger(HeapGuard.class);
  private static final String REFUSAL =
      "OOM command not allowed when the server's heap is nearly full.";

  /**
   * When heap usage reaches CHECK_PERCENT, this class triggers a GC and measures again. If usage is
   * still at least HIGH_PERCENT, it rejects commands that need more heap. At CRITICAL_PERCENT, it
   * also rejects new connections.
   */
  private static final int CHECK_PERCENT = 80;

  private static final int HIGH_PERCENT = 70;
  private static final int CRITICAL_PERCENT = 85;

  /**
   * The minimum time between the GCs that this class triggers while the heap is nearly full. Each
   * of them takes a fraction of a second.
   */
  private static final long RECHECK_MILLIS = 10_000;

  /**
   * The commands that make the server keep more state on the Java heap. Blocking commands are not
   * listed, because their BLOCKING flag identifies them.
   */
  private static final Set<String> HEAP_GROWING_COMMANDS =
      Set.of(
          "subscribe",
          "psubscribe",
          "ssubscribe",
          "watch",
          "multi",
          "monitor",
          "eval",
          "eval_ro",
          "script|load",
          "function|load",
          "function|restore",
          "client|setname",
          "client|tracking",
          "acl|setuser");

  private final ProcessMemory heap;
  private final long garbageBytesMax;
  private long liveBytes;
  private Headroom headroom = Headroom.ENOUGH;
  private final Cooldown collection = new Cooldown(RECHECK_MILLIS);

  HeapGuard(ProcessMemory heap) {
    this.heap = heap;
    this.garbageBytesMax = heap.garbageBytesMax();
  }

  @Override
  public @Nullable String refusal(Command command, Context asked) {
    // A blocked command may always resume, because finishing it frees heap memory.
    if (headroom == Headroom.ENOUGH || asked == Context.TO_RESUME) {
      return null;
    }
    boolean grows =
        asked == Context.TO_QUEUE
            || command.has(CommandFlag.BLOCKING)
            || HEAP_GROWING_COMMANDS.contains(command.fullName());
    return grows ? REFUSAL : null;
  }

  /** Whether the heap has room for another client. */
  boolean admitsClients() {
    return headroom != Headroom.NONE;
  }

  /** Checks heap usage. */
  @Override
  public void tick(long nowMillis) {
    long max = heap.heapMaxBytes();
    long checkAt =
        Math.min(max / 100 * CHECK_PERCENT, liveBytes + Math.max(liveBytes, garbageBytesMax));
    if (heap.heapUsedBytes() < checkAt && headroom == Headroom.ENOUGH) {
      return;
    }
    if (!collection.isOver(nowMillis) && headroom != Headroom.ENOUGH) {
      return;
    }
    heap.collectGarbage();
    collection.start(nowMillis);
    liveBytes = heap.heapUsedBytes();
    long livePercent = liveBytes / Math.max(1, max / 100);
    Headroom before = headroom;
    headroom =
        livePercent < HIGH_PERCENT
            ? Headroom.ENOUGH
            : livePercent < CRITICAL_PERCENT ? Headroom.LITTLE : Headroom.NONE;
    if (headroom != before) {
      LOG.warn(
          headroom == Headroom.ENOUGH
              ? "The Java heap has free space again: {}% of {} MB in use"
              : "The Java heap is nearly full: {}% of {} MB in use by clients,"
                  + " subscriptions, watched keys, blocked commands and scripts; commands"
                  + " that add to them are refused (enlarge the heap with, for example,"
                  + " MILLRACE_JAVA_OPTS=-Xmx1g)",
          livePercent,
          max >> 20);
    }
  }
}
