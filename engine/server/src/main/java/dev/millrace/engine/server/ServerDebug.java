package dev.millrace.engine.server;

import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.Persistence;
import dev.millrace.engine.admin.debug.DebugActions;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.ExpirySearch;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.persistence.Storage;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The DEBUG actions on the running server. Reloads deliberately block the executor.
 *
 * <p>Owned by: executor thread.
 */
final class ServerDebug implements DebugActions {
  private static final String LOADING = "the dataset is being loaded";

  private final Loading loading;
  private final Storage storage;
  private final DatasetReload dataset;
  private final LogReload log;
  private final Housekeeping housekeeping;
  private final ExpirySearch expiry;
  private final ScriptEngine scripts;

  ServerDebug(Core core, Storage storage, Housekeeping housekeeping, ExpirySearch expiry) {
    this.loading = core.loading();
    this.storage = storage;
    this.dataset = new DatasetReload(core);
    this.log = new LogReload(core, storage, dataset);
    this.housekeeping = housekeeping;
    this.expiry = expiry;
    this.scripts = core.scripts().engine();
  }

  @Override
  public void reload(boolean save, boolean flush, boolean merge, Consumer<@Nullable String> ended) {
    if (loading.isBlocking()) {
      ended.accept(LOADING);
      return;
    }
    if (!save) {
      load(flush, merge, ended);
      return;
    }
    Persistence.Outcome answer =
        storage
            .persistence()
            .save(
                true,
                saved -> {
                  if (saved) {
                    load(flush, merge, ended);
                  } else {
                    ended.accept("Error trying to save the DB, check server logs.");
                  }
                });
    if (answer == Persistence.Outcome.ALREADY) {
      ended.accept("Background save already in progress");
    }
  }

  private void load(boolean flush, boolean merge, Consumer<@Nullable String> ended) {
    try {
      dataset.loadRdb(flush, merge);
      ended.accept(null);
    } catch (IOException e) {
      ended.accept("Error trying to load the RDB dump, check server logs: " + FileErrors.of(e));
    }
  }

  @Override
  public void loadAof(Consumer<@Nullable String> ended) {
    if (loading.isBlocking()) {
      ended.accept(LOADING);
    } else if (storage.isStartingLog()) {
      ended.accept("the AOF is being started");
    } else {
      log.begin(ended);
    }
  }

  @Override
  public void populated() {
    storage.shutdown().populated();
  }

  @Override
  public void changeReplicationId() {
    ReplicationHistory fresh =
        ReplicationHistory.startingWith(ReplicationId.random(storage.environment().newRandom()));
    storage.store().position().history(fresh);
    storage.store().stream().control(new JournalControl.ChangeHistory(fresh));
  }

  @Override
  public void cron(boolean on) {
    housekeeping.paused(!on);
  }

  @Override
  public void unrestrictedScripts(boolean on) {
    scripts.unrestricted(on);
  }

  @Override
  public void activeExpiry(boolean on) {
    expiry.enabled(on);
  }
}
