package dev.millrace.engine.command;

import static dev.millrace.engine.command.Refusal.Check.ACL;
import static dev.millrace.engine.command.Refusal.Check.MODE;
import static dev.millrace.engine.command.Refusal.Check.SESSION;
import static dev.millrace.engine.command.Refusal.Check.SLOT;
import static dev.millrace.engine.command.Refusal.Check.STATE;

import java.util.Arrays;

/**
 * The ways to run a command, each with the checks that it skips. A new check applies to all of them
 * until it is listed here.
 *
 * <p>{@code SESSION} and {@code MODE} concern the connection, so they are not repeated within a
 * request that has passed them.
 */
public enum Route {
  /** Sent by a client, to run or to be queued. */
  CLIENT,
  /** Run by EXEC, which has passed {@code SLOT} and {@code STATE} for the whole queue. */
  TRANSACTION(SESSION, SLOT, STATE, MODE),
  /** Called by a script or a function. */
  SCRIPT(SESSION, MODE),
  /** Called by a script that has written, and must not be left half applied. */
  SCRIPT_AFTER_WRITE(SESSION, STATE, MODE),
  /** Wrapped in MILLRACE ONCE, which has passed {@code STATE} with this command's flags. */
  ONCE(SESSION, STATE, MODE),
  /** A blocked write whose key is ready. */
  RESUMED_WRITE(SESSION, MODE),
  /** A blocked read whose key is ready. It may resume while the rest of a dataset is loading. */
  RESUMED_READ(SESSION, STATE, MODE),
  /** Redis 7.0 does not check a blocked command again. */
  RESUMED_AS_REDIS_7_0(SESSION, ACL, STATE, MODE),
  /** Accepted earlier or elsewhere: by a master, before a restart, or by this server itself. */
  REPLAYED(ACL, SLOT, STATE, MODE);

  private final int skipped;

  Route(Refusal.Check... checks) {
    skipped = Arrays.stream(checks).mapToInt(Route::bitOf).sum();
  }

  public boolean requires(Refusal.Check check) {
    return (skipped & bitOf(check)) == 0;
  }

  @SuppressWarnings("EnumOrdinal") // the bits stay in this process
  private static int bitOf(Refusal.Check check) {
    return 1 << check.ordinal();
  }
}
