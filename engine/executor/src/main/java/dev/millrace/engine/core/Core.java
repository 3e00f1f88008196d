package dev.millrace.engine.core;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.CommitOffset;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Statistics;

/**
 * The state shared by all subsystems of a server, created before any of them. Only each package's
 * entry class receives the whole Core; the other classes get just the components they need.
 *
 * @param loading the state and progress of dataset loading
 * @param jobs the background work for which a stop waits
 * @param requests the executor's input ring, for request batches and control tasks
 * @param startedMillis the server's start, on the monotonic clock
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
    FileJobs jobs,
    RequestRing requests,
    Statistics statistics,
    long startedMillis) {

  /** Creates a core with an empty dataset, no clients and no commands. */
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
        new FileJobs(environment),
        new RequestRing(environment, RequestRing.BATCHES),
        statistics,
        dataset.clock.getAsLong());
  }

  /** The executor's clock. */
  public Clock clock() {
    return dataset.clock;
  }

  public Environment environment() {
    return dataset.environment;
  }

  /** Frees the scripts and the dataset. The executor must have stopped. */
  public void close() {
    scripts.close();
    dataset.close();
  }
}
