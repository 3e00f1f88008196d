package dev.millrace.engine.core;

import dev.millrace.engine.pipeline.Dispatcher;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Holds a dataset's active dispatcher: the one that serves clients or, during an AOF replay, the
 * replay's dispatcher.
 *
 * <p>This holder resolves the server's only circular dependency. The dispatcher runs admission
 * checks before each command. Those checks depend on scripts, eviction and the AOF, which call back
 * into the dispatcher.
 *
 * <p>Owned by: the thread that owns the dataset.
 */
public final class Dispatching {
  private @Nullable Dispatcher serving;
  private @Nullable Dispatcher replaying;

  Dispatching() {}

  /** Sets the dispatcher that serves clients. Call before the first command. */
  public void setServing(Dispatcher dispatcher) {
    serving = dispatcher;
  }

  /** Sets the replay dispatcher when a replay starts, or null when it ends. */
  public void setReplaying(@Nullable Dispatcher dispatcher) {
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
