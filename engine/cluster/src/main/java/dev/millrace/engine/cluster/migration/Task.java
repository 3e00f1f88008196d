package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.SlotRange;
import java.util.BitSet;
import java.util.stream.Collectors;

/**
 * The reported status of one slot migration to this node.
 *
 * <p>Threads: the migration thread, and the executor for CANCEL and STATUS.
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
   * Creates the status of a new migration.
   *
   * @param source the ID of the master that owns the slots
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

  /** The slots being migrated. The caller must not modify the result. */
  BitSet slots() {
    return slots;
  }

  /** Formats the slots as space-separated ranges. */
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

  /** Updates the source after the slots have changed owner. */
  void source(String node) {
    source = node;
  }

  String lastError() {
    return lastError;
  }

  int retries() {
    return retries;
  }

  /** Records a failed attempt that will be retried. */
  synchronized void retry(String why) {
    lastError = why;
    retries++;
  }

  /** Records why the import is waiting. */
  void waitsFor(String why) {
    lastError = why;
  }

  /** The end time, or 0 while the migration is running. */
  long endedMillis() {
    return endedMillis;
  }

  /** Sets the terminal stage, unless the migration has already ended. */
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

  /** How long writes to the slots were paused on the source. */
  long writesHeldMillis() {
    return writesHeldMillis;
  }

  void writesHeld(long millis) {
    writesHeldMillis = millis;
  }
}
