package dev.millrace.engine.sentinel.watch;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * All that a Sentinel has from outside. None of it waits; whatever is told later is told on the
 * Sentinel's own thread.
 *
 * <p>Texts hold one byte per char.
 */
public interface World {
  /** How loud an event is: by this it is logged; all but {@link #DEBUG} are published, too. */
  enum Level {
    DEBUG,
    VERBOSE,
    NOTICE,
    WARNING
  }

  /** Milliseconds since the epoch, by a clock that can be set, and can jump. */
  long now();

  /** A random number from 0 to below {@code bound}. */
  int random(int bound);

  /** The port by which others reach this Sentinel. */
  int port();

  /** Begins to connect; commands may be sent at once, and go out when the connection stands. */
  Connection connect(String ip, int port, Connection.Listener listener);

  /** The address of a host as it was found last, without waiting; empty while none is known. */
  String addressOf(String host);

  /** Looks a host up anew, and tells its address; an empty one when there is none. */
  void lookUp(String host, Consumer<String> then);

  /**
   * Writes {@link Sentinel#lines} to the configuration file, as they are now. Not called again
   * before the last call has ended.
   *
   * @param then told once it is on disk: null, or what failed
   */
  void save(Consumer<@Nullable String> then);

  /** Something has happened. */
  void event(Level level, String type, String text);

  /** Something for the log only. */
  default void log(Level level, String text) {}

  /** The password that clients of this Sentinel need; empty when they need none. */
  default String password() {
    return "";
  }

  /** True when there is a program at this path that may be started. */
  default boolean canRun(String path) {
    return true;
  }

  /**
   * Starts a program.
   *
   * @param ended told how it has ended
   * @return its process ID; -1 when it cannot be started
   */
  long start(List<String> words, ProgramEnd ended);

  /** Ends a program that takes too long. */
  void kill(long process);

  /** Ends this process at once, as SENTINEL SIMULATE-FAILURE asked. */
  void crash();

  /** How a program has ended. */
  @FunctionalInterface
  interface ProgramEnd {
    /**
     * It is over.
     *
     * @param signal that ended it; 0 when it ended by itself
     */
    void ended(int exitCode, int signal);
  }

  /** The least level that the server log shows. */
  Level logLevel();

  /** Sets {@code loglevel}. */
  void logLevel(Level level);
}
