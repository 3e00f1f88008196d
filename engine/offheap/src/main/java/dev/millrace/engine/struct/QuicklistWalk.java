package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * An incremental point-in-time snapshot of a quicklist that continues to be modified. The snapshot
 * emits each node once, by passing it to a visitor. A node that is about to change is emitted
 * early. The visitor therefore also receives each node's original index (ordinal).
 *
 * <p>Nodes do not store their ordinals, so the snapshot computes them from <em>runs</em>. A run is
 * a sequence of adjacent nodes that have not been emitted, and so have not changed. Each run
 * records the ordinals of its two ends. For example, in a run from 10 to 20, the node two links
 * after the first has ordinal 12. The snapshot counts from the nearer end, which costs no more than
 * the command's own search for the node.
 *
 * <p>A snapshot with version number v sets a node's {@code mark} field to v if the node is new or
 * already emitted, and to -v if the node is an end of a run.
 *
 * <p>Owned by: executor thread.
 */
final class QuicklistWalk implements Walk {
  /**
   * A sequence of adjacent nodes that the snapshot has not emitted yet. Empty when {@code
   * firstOrdinal > lastOrdinal}.
   */
  private static final class Run {
    long first;
    long last;
    long firstOrdinal;
    long lastOrdinal;

    Run(long first, long firstOrdinal, long last, long lastOrdinal) {
      this.first = first;
      this.firstOrdinal = firstOrdinal;
      this.last = last;
      this.lastOrdinal = lastOrdinal;
    }
  }

  private final int version;
  private final QuicklistWalks.Visitor emit;
  private final Runnable whenEnded;
  private final ArrayDeque<Run> runs = new ArrayDeque<>();
  private final Map<Long, Run> runsByEnd = new HashMap<>();

  QuicklistWalk(long state, int version, QuicklistWalks.Visitor emit, Runnable whenEnded) {
    this.version = version;
    this.emit = emit;
    this.whenEnded = whenEnded;
    long tail = Memory.getLong(state + Quicklist.TAIL);
    add(new Run(Quicklist.head(state), 0, tail, Quicklist.nodes(state) - 1));
  }

  int version() {
    return version;
  }

  /** Updates the snapshot's references to a node that has moved without changing. */
  void moved(long from, long to) {
    Run run = isEnd(to) ? runsByEnd.remove(from) : null;
    if (run != null) {
      run.first = run.first == from ? to : run.first;
      run.last = run.last == from ? to : run.last;
      runsByEnd.put(to, run);
    }
  }

  /**
   * Call before a node changes. Passes the node to the snapshot's visitor, unless the visitor
   * already has it or the node was added after the snapshot began.
   */
  void before(long node) {
    if (QuicklistNode.mark(node) == version) {
      return;
    }
    long backward = node;
    long forward = node;
    long steps = 0;
    while (!isEnd(backward) && !isEnd(forward)) {
      backward = QuicklistNode.previous(backward);
      forward = QuicklistNode.next(forward);
      steps++;
    }
    long end = isEnd(backward) ? backward : forward;
    Run run = Objects.requireNonNull(runsByEnd.get(end));
    long ordinal = end == run.first ? run.firstOrdinal + steps : run.lastOrdinal - steps;
    emit.visit(ordinal, node);
    QuicklistNode.mark(node, version);
    runsByEnd.remove(node);
    remove(run, node, ordinal);
  }

  private void remove(Run run, long node, long ordinal) {
    if (ordinal == run.firstOrdinal) {
      run.first = QuicklistNode.next(node);
      run.firstOrdinal++;
    } else {
      if (ordinal < run.lastOrdinal) {
        add(new Run(QuicklistNode.next(node), ordinal + 1, run.last, run.lastOrdinal));
      }
      run.last = QuicklistNode.previous(node);
      run.lastOrdinal = ordinal - 1;
    }
    markEnds(run);
  }

  private void add(Run run) {
    runs.add(run);
    markEnds(run);
  }

  private void markEnds(Run run) {
    if (run.firstOrdinal <= run.lastOrdinal) {
      QuicklistNode.mark(run.first, -version);
      QuicklistNode.mark(run.last, -version);
      runsByEnd.put(run.first, run);
      runsByEnd.put(run.last, run);
    }
  }

  private boolean isEnd(long node) {
    return QuicklistNode.mark(node) == -version;
  }

  @Override
  public boolean advance(int effort) {
    for (int left = effort; left > 0 && !runs.isEmpty(); left--) {
      Run run = runs.element();
      if (run.firstOrdinal <= run.lastOrdinal) {
        before(run.first);
      } else {
        runs.remove();
      }
    }
    if (runs.isEmpty()) {
      whenEnded.run();
    }
    return !runs.isEmpty();
  }

  @Override
  public void cancel() {
    runs.clear();
    whenEnded.run();
  }
}
