package dev.millrace.engine.core;

import dev.millrace.engine.pipeline.Dispatcher;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The dispatcher that runs commands on a dataset: the one that serves clients or, while an AOF is
 * replayed, that of the replay.
 *
 * <p>This is the one back reference in the wiring. The dispatcher asks the guards before each
 * command, and what the guards rest on (scripts, eviction, the AOF) calls the dispatcher in turn.
 *
 * <p>Owned by: the thread that owns the dataset.
 */
public final class Dispatching {
  private @Nullable Dispatcher serving;
  private @Nullable Dispatcher replaying;

  Dispatching() {}

  /** Sets the dispatcher that serves clients; before the first command. */
  public void serveBy(Dispatcher dispatcher) {
    serving = dispatcher;
  }

  /** Sets the dispatcher of a replay that begins, or null when it has ended. */
  public void replayBy(@Nullable Dispatcher dispatcher) {
    replaying = dispatcher;
  }

  /** The dispatcher that serves clients. */
  public Dispatcher serving() {
    return Objects.requireNonNull(serving, "no client is being served yet");
  }

  /** The dispatcher of the command that is running. */
  public Dispatcher current() {
    Dispatcher replay = replaying;
    return replay != null ? replay : serving();
  }
}
