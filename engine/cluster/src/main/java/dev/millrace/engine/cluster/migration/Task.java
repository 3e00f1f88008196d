package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.SlotRange;
import java.util.BitSet;
import java.util.stream.Collectors;

/**
 * One move of slots to this node, as it is told of.
 *
 * <p>Threads: the move's; the executor, to cancel it and to tell of it.
 */
final class Task {
  private final String id;
  private final BitSet slots;
  private final long createdMillis;
  private volatile Stage stage = Stage.COPYING;
  private volatile String source;
  private volatile String lastError = "";
  private volatile int retries;
  private volatile long endedMillis;
  private volatile long writesHeldMillis;

  /**
   * A move that begins.
   *
   * @param source the ID of the master that has the slots
   */
  Task(String id, BitSet slots, String source, long nowMillis) {
    this.id = id;
    this.slots = (BitSet) slots.clone();
    this.source = source;
    this.createdMillis = nowMillis;
  }

  String id() {
    return id;
  }

  /** Not to be changed. */
  BitSet slots() {
    return slots;
  }

  /** The slots as ranges. */
  String ranges() {
    return SlotRange.of(slots).stream().map(Object::toString).collect(Collectors.joining(" "));
  }

  long createdMillis() {
    return createdMillis;
  }

  Stage stage() {
    return stage;
  }

  synchronized void stage(Stage next) {
    if (!stage.isOver()) {
      stage = next;
    }
  }

  String source() {
    return source;
  }

  /** The slots are another master's by now, and come from there. */
  void source(String node) {
    source = node;
  }

  String lastError() {
    return lastError;
  }

  int retries() {
    return retries;
  }

  /** Something went wrong, and is tried again. */
  synchronized void retry(String why) {
    lastError = why;
    retries++;
  }

  /** The import is waiting for something. */
  void waitsFor(String why) {
    lastError = why;
  }

  /** When it was over; 0 before. */
  long endedMillis() {
    return endedMillis;
  }

  /** It is over, unless it was before. */
  synchronized void end(Stage last, String why, long nowMillis) {
    if (stage.isOver()) {
      return;
    }
    if (!why.isEmpty()) {
      lastError = why;
    }
    endedMillis = nowMillis;
    stage = last;
  }

  /** For how long writes to the slots were held at the source. */
  long writesHeldMillis() {
    return writesHeldMillis;
  }

  void writesHeld(long millis) {
    writesHeldMillis = millis;
  }
}
