package dev.millrace.engine.command;

import java.util.List;

/**
 * The keys of which MIGRATE may have left a copy on the target. The source of a slot answers for
 * them, even once they are deleted, until a later MIGRATE has replaced or deleted that copy.
 *
 * <p>Runs on: executor thread.
 */
public interface SentKeys {
  /** Whether the keys of a slot are tracked, because a shard with voters is migrating it. */
  boolean tracks(int slot);

  boolean contains(int slot, byte[] key);

  /**
   * Appends the names to the replication stream. The keys may be sent once that is committed.
   *
   * @throws CommandError if the slot has too many unsettled keys
   */
  void add(int slot, List<byte[]> keys);

  /** Forgets the keys that the target has acknowledged, as one step with their local deletion. */
  void settle(int slot, List<byte[]> keys, Runnable deletion);
}
