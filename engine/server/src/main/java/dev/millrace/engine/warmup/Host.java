package dev.millrace.engine.warmup;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.net.Machine;
import java.io.IOException;

/** The real server, as the warm-up sees it. Any thread may call the methods. */
public interface Host {
  Config config();

  /** The name of the I/O transport in use. */
  String transport();

  boolean isReplica();

  /** Whether the server is a replica whose link is up, and which is not known to lag. */
  boolean isCurrentReplica();

  /** Whether a load, a write peak, a catch-up or a shutdown needs the CPU. */
  boolean isBusy();

  /** Publishes the state for INFO. */
  void report(WarmUp.State state);

  /**
   * Wires another server, which shares no state with this one.
   *
   * @param onFatal called when one of its essential threads has died
   */
  Guest newGuest(Machine machine, Configurer configurer, Runnable onFatal)
      throws IOException, ConfigFileException;

  /** Sets the directives of a {@link Guest}. */
  interface Configurer {
    void configure(Config config) throws ConfigFileException;
  }

  /** A temporary server. */
  interface Guest {
    void start() throws IOException;

    /** Begins an AOF for replicas if there is none, and a base if that is possible now. */
    void writeBase();

    /** Must be called even if {@link #start} has failed. */
    void stop() throws IOException, InterruptedException;
  }
}
