package dev.millrace.engine.following.state;

import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.ReplicaCondition;
import java.nio.file.Path;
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
  public ConditionFiles(
      Config config,
      ReplicaCondition condition,
      FileJobs jobs,
      LongSupplier offset,
      Executor executor,
      LongSupplier clockMillis) {
    Path log = config.persistence.logDirectory();
    stuck = new ConditionFile(ConditionFile.Kind.STUCK, jobs, log, offset, executor, clockMillis);
    differs =
        new ConditionFile(ConditionFile.Kind.DIFFERS, jobs, log, offset, executor, clockMillis);
    // Servers without an AOF may share a directory, and would overwrite each other's files.
    if (config.persistence.appendonly.value()) {
      condition.persistIn(stuck, differs);
    }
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
