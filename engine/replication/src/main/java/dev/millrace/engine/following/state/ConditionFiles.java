package dev.millrace.engine.following.state;

import dev.millrace.engine.core.Core;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * The two {@link ConditionFile}s that remind a restarted replica that it lacks some of its master's
 * writes.
 *
 * <p>Owned by: executor thread.
 */
public final class ConditionFiles implements AutoCloseable {
  private final ConditionFile stuck;
  private final ConditionFile differs;

  /** {@code offset} supplies the end of the replication stream. */
  public ConditionFiles(Core core, LongSupplier offset, Executor executor) {
    stuck = file(ConditionFile.Kind.STUCK, core, offset, executor);
    differs = file(ConditionFile.Kind.DIFFERS, core, offset, executor);
    // Servers without an AOF may share a directory, and would overwrite each other's files.
    if (core.config().persistence.appendonly.value()) {
      core.condition().persistIn(stuck, differs);
    }
  }

  private static ConditionFile file(
      ConditionFile.Kind kind, Core core, LongSupplier offset, Executor executor) {
    return new ConditionFile(
        kind,
        core.jobs(),
        core.config().persistence.logDirectory(),
        offset,
        executor,
        core.clock());
  }

  /** Whether either file exists. Only during the load. */
  public boolean hasSaved() {
    return stuck.hasSaved() || differs.hasSaved();
  }

  public void writeIfDue() {
    stuck.writeIfDue();
    differs.writeIfDue();
  }

  @Override
  public void close() {
    stuck.close();
    differs.close();
  }
}
