package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;

/**
 * Selects writes that must wait briefly while other writes proceed. For example, writes to a hash
 * slot wait while the slot is handed off to another shard. {@link Pauses#retryWaiting} retries the
 * delayed writes.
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
}
