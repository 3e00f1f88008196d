package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;

/**
 * Decides which writes must wait briefly, as during a slot handoff, while other writes proceed.
 * {@link Pauses#retryWaiting} retries the delayed writes.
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
        public boolean has(Client client, Request request, Command command) {
          return false;
        }
      };

  /** Whether any write might be delayed. Called before every command. */
  boolean any();

  /** Whether this request must be delayed. Called only for commands that may write. */
  boolean has(Client client, Request request, Command command);
}
