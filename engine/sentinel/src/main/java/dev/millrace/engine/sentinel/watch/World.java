package dev.millrace.engine.sentinel.watch;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A Sentinel's access to the clock, network, config file and scripts. No method blocks, and
 * callbacks run on the Sentinel's own thread.
 *
 * <p>Strings hold one byte per char.
 */
public interface World {
  /** An event's log level. Events above {@link #DEBUG} are also published. */
  enum Level {
    DEBUG,
    VERBOSE,
    NOTICE,
    WARNING
  }

  /** Wall clock time in Unix milliseconds, which can jump. */
  long now();

  /** Milliseconds from an arbitrary origin, which changes of the wall clock do not affect. */
  long monotonicMillis();

  /** A random number from 0 (inclusive) to {@code bound} (exclusive). */
  int random(int bound);

  /** The port by which others reach this Sentinel. */
  int port();

  /** Starts connecting. Commands are queued until the connection is up. */
  Connection connect(String ip, int port, Connection.Listener listener);

  /** The cached address of a host, without blocking; empty if unknown. */
  String addressOf(String host);

  /** Resolves a host, bypassing the cache. The callback gets an empty string on failure. */
  void lookUp(String host, Consumer<String> then);

  /**
   * Writes the current {@link Sentinel#lines} to the config file. Calls never overlap.
   *
   * @param then called with null once it is on disk, or with the error
   */
  void save(Consumer<@Nullable String> then);

  /** Logs and publishes an event. */
  void event(Level level, String type, String text);

  /** The last of those events. */
  RecentEvents recentEvents();

  /** Writes to the server log without publishing. */
  default void log(Level level, String text) {}

  /** The password that clients of this Sentinel need; empty when they need none. */
  default String password() {
    return "";
  }

  /** Whether the path is an executable file. */
  default boolean canRun(String path) {
    return true;
  }

  /**
   * Starts a program.
   *
   * @param ended called when it exits
   * @return its process ID, or -1 if it cannot be started
   */
  long start(List<String> args, ProgramEnd ended);

  /** Kills a program that has timed out. */
  void kill(long process);

  /** Ends this process at once, as SENTINEL SIMULATE-FAILURE asked. */
  void crash();

  /** Callback for a program's exit. */
  @FunctionalInterface
  interface ProgramEnd {
    /**
     * Called when the program has exited.
     *
     * @param signal the terminating signal; 0 for a normal exit
     */
    void ended(int exitCode, int signal);
  }

  /** The minimum level written to the server log. */
  Level logLevel();

  /** Sets {@code loglevel}. */
  void logLevel(Level level);
}
