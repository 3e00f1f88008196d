package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;

/**
 * Decides which writes must wait briefly. For example, while a hash slot is handed off to another
 * shard, only the writes to that slot wait. {@link Pauses#retryWaiting} retries them later.
 *
 * <p>Runs on: executor thread.
 */
public interface HeldWrites {
  /** Delays no writes. */
  HeldWrites NONE =
      new HeldWrites() {
        @Override
        public boolean any() {
          return false;
        }

        @Override
        public boolean mustWait(Client client, Request request, Command command) {
          return false;
        }
      };

  /** Whether any write might be delayed. Called before every command. */
  boolean any();

  /** Whether this request must be delayed. Called only for commands that may write. */
  boolean mustWait(Client client, Request request, Command command);

  /**
   * Whether this request, which may be a read, must be delayed instead of redirected, because its
   * slot is about to arrive.
   */
  default boolean awaitsSlot(Client client, Request request, Command command) {
    return false;
  }
}
