package dev.millrace.engine.following.queue;

import dev.millrace.engine.following.stream.StreamPipe;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.recovery.CommandTrial;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates each {@link StreamPipe} with the check that its commands need. A command that runs at
 * once needs little, because it can still be refused when it fails. Any other command is first
 * tried on an empty dataset (decision 0030).
 *
 * <p>Immutable; any thread.
 *
 * @param trials creates the dry-runner for one pipe
 * @param skipsAbsentTypes {@code skip-unsupported-types}
 */
public record StreamPipes(
    CommandLookup lookup, Supplier<CommandTrial> trials, BooleanSupplier skipsAbsentTypes) {

  /** A pipe for the master's stream, which a delayed replica stores without running it. */
  public StreamPipe fromMaster(boolean isDelayed, Runnable onReady) {
    CommandTrial trial = trials.get();
    StreamPipe.CommandCheck check =
        new StreamPipe.CommandCheck() {
          @Override
          public @Nullable String unsupported(Request request, boolean isInTransaction) {
            return isDelayed || isInTransaction ? trial.unsupported(request) : undeclared(request);
          }

          @Override
          public void close() {
            trial.close();
          }
        };
    return new StreamPipe(lookup, check, onReady);
  }

  /** A pipe for commands that a delayed replica reads back from its AOF. */
  public StreamPipe fromLog(Runnable onReady) {
    return new StreamPipe(lookup, (request, _) -> undeclared(request), onReady);
  }

  private @Nullable String undeclared(Request request) {
    return Unsupported.isSkipped(request, skipsAbsentTypes.getAsBoolean())
        ? null
        : Unsupported.byDeclaration(request, false);
  }
}
