package dev.millrace.engine.struct;

/**
 * An incremental point-in-time snapshot of a structure that continues to be modified.
 *
 * <p>Owned by: executor thread.
 */
public interface Walk {
  /**
   * Emits the next part of the snapshot.
   *
   * @param effort the approximate amount of work, in dict buckets or list nodes
   * @return false once the whole snapshot has been emitted
   */
  boolean advance(int effort);

  /** Ends the snapshot early. Nothing more is emitted. */
  void cancel();
}
