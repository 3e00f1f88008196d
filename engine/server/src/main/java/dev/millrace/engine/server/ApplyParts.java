package dev.millrace.engine.server;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.replication.MasterStream;
import dev.millrace.engine.replication.StreamIntake;
import java.util.function.BooleanSupplier;

/** A master's stream on its way into the dataset, at once or later. */
final class ApplyParts implements AutoCloseable {
  final CurrentLink link;

  /** Stands for the master, whose commands it runs. */
  final Client master;

  final Delay delay;
  final DatasetPosition position;
  final MasterStreamQueue reception;
  final RollbackProgress rollback = new RollbackProgress();
  final MasterFacts facts;
  private final MasterStream applier;

  /**
   * Parts that have nothing to apply before {@code link} is set.
   *
   * @param unitEnd what is done after each unit of the master's
   * @param isBaseAwaited whether a base is to be taken as soon as the dataset is where one can be
   * @param fatal ends the server
   */
  ApplyParts(
      Config config,
      Dataset dataset,
      Clients clients,
      CommandTable commands,
      Dispatcher dispatcher,
      RequestRing requests,
      StreamParts stream,
      CurrentLink link,
      Runnable unitEnd,
      BooleanSupplier isBaseAwaited,
      Runnable fatal) {
    this.link = link;
    master = dataset.newObeyedClient(clients.nextId());
    clients.master(() -> LinkPeer.of(master, link.get()));
    applier =
        new MasterStream(
            dispatcher,
            stream.stream,
            dataset.keyspace,
            master,
            commands,
            dataset.clock,
            unitEnd,
            new FailedPropagation(config.replication, fatal));
    delay =
        new Delay(
            config,
            stream.stream,
            applier,
            new StreamIntake(stream.stream, commands, link::acknowledge),
            offset -> new LogReread(stream.log, requests).start(offset),
            dataset.clock,
            isBaseAwaited);
    position = new DatasetPosition(stream.stream, applier, delay);
    reception = new MasterStreamQueue(link, applier, delay, position, stream.stream, clients);
    facts =
        new MasterFacts(
            config.replication,
            link,
            reception,
            position,
            delay,
            stream.stream,
            dataset.clock,
            rollback);
  }

  /** Gives the memory back; the executor has ended. */
  @Override
  public void close() {
    applier.close();
    delay.close();
  }
}
