package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;

/**
 * Selects writes that must be delayed briefly while other writes proceed. {@link
 * Pauses#retryWaiting} retries them.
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

  /** Whether this potential write must be delayed. */
  boolean has(Client client, Request request, Command command);
}
