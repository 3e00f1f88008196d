package dev.millrace.engine.core;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.CommitOffset;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Statistics;

/**
 * What all subsystems of one server share, built before any of them. Only the entry of a package
 * takes it, and hands each of its classes the pieces that the class needs.
 *
 * @param loading whether a dataset is being loaded, and how far that is
 * @param requests the way to the executor, for batches and for control tasks
 * @param startedMillis when the server started
 */
public record Core(
    Config config,
    Clients clients,
    CommandTable commands,
    Dataset dataset,
    Scripting scripts,
    Loading loading,
    ReplicaCondition condition,
    CommitOffset commit,
    ShutdownProgress shutdown,
    RequestRing requests,
    Statistics statistics,
    long startedMillis) {

  /** An empty dataset, with no client and no command yet. */
  public static Core of(Environment environment, Config config) {
    Clients clients = new Clients();
    Statistics statistics = new Statistics();
    clients.onError(statistics::errorReplied);
    Dataset dataset = new Dataset(environment, config, clients);
    CommandTable commands =
        new CommandTable()
            .of(config.mode())
            .reporting(config.server.redisVersion.value())
            .on(dataset.keyspace.hashing());
    Loading loading = new Loading();
    return new Core(
        config,
        clients,
        commands,
        dataset,
        new Scripting(config, commands, dataset),
        loading,
        new ReplicaCondition(
            loading,
            new DataAge(environment::nanoTime, config.replication.replicaMaxStaleness::value)),
        new CommitOffset(),
        new ShutdownProgress(),
        new RequestRing(environment, RequestRing.BATCHES),
        statistics,
        dataset.clock.getAsLong());
  }

  /** The executor's clock, in milliseconds since the epoch. */
  public Clock clock() {
    return dataset.clock;
  }

  public Environment environment() {
    return dataset.environment;
  }

  /** Releases the memory of scripts and dataset; the executor has ended. */
  public void close() {
    scripts.close();
    dataset.close();
  }
}
