package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * ACL checks for users with restricted permissions.
 *
 * <p>Runs on: executor thread.
 */
public interface AccessCheck {
  /** Allows every command for every user. */
  AccessCheck NONE =
      new AccessCheck() {
        @Override
        public boolean isOpen() {
          return false;
        }

        @Override
        public @Nullable String refusal(Client client, Request request, Command command) {
          return null;
        }

        @Override
        public @Nullable String refusalInExec(Client client, Request request, Command command) {
          return null;
        }

        @Override
        public @Nullable String refusalInScript(Client client, Request request, Command command) {
          return null;
        }

        @Override
        public boolean allows(Client client, Request request, Command command) {
          return true;
        }
      };

  /** Whether unauthenticated clients may run commands. */
  boolean isOpen();

  /**
   * The error if the client's user may not run this command with these arguments; otherwise null.
   */
  @Nullable String refusal(Client client, Request request, Command command);

  /** Like {@link #refusal}, but rechecks at EXEC a command that was allowed when queued. */
  @Nullable String refusalInExec(Client client, Request request, Command command);

  /** Like {@link #refusal}, for a command called from this client's script. */
  @Nullable String refusalInScript(Client client, Request request, Command command);

  /** Whether the client's user may run a command, without logging a denial. */
  boolean allows(Client client, Request request, Command command);
}
