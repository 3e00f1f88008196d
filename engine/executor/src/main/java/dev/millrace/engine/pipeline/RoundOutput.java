package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.protocol.Request;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes on what a round of the {@link ExecutorLoop} has produced: replies to the {@link
 * ReplyGate}, and writes to the readers of the replication stream.
 *
 * <p>Owned by: executor thread.
 */
final class RoundOutput {
  private static final Logger LOG = LoggerFactory.getLogger(RoundOutput.class);

  private final Dispatcher dispatcher;
  private final Clients clients;
  private final ReplicationStream stream;
  private final ReplyGate gate;
  private final FlowControl flow;

  RoundOutput(
      Dispatcher dispatcher,
      Clients clients,
      ReplicationStream stream,
      ReplyGate gate,
      FlowControl flow) {
    this.dispatcher = dispatcher;
    this.clients = clients;
    this.stream = stream;
    this.gate = gate;
    this.flow = flow;
  }

  FlowControl flow() {
    return flow;
  }

  void sendAndPublish() {
    List<Client> withOutput = clients.withOutput();
    long offset = stream.offset();
    try {
      for (int i = 0; i < withOutput.size(); i++) {
        send(withOutput.get(i), offset);
      }
      withOutput.clear();
      gate.order().publishing();
    } finally {
      // Even after an internal error, the journal must get every write that was acknowledged.
      stream.publish();
    }
    gate.order().published();
  }

  private void send(Client client, long offset) {
    client.outputPending(false);
    client.flushDeferredMessages();
    if (dispatcher.isSealed()) {
      client.reply().truncate(0);
      client.closeAfterReply();
    }
    flow.beforeSend(client);
    gate.send(client, clients.scheduler().takeFinished(client), offset);
  }

  /**
   * Discards the reply to a command whose client gets none.
   *
   * @param mark the client's pending reply bytes before the command
   * @param errors its error replies before the command
   */
  void drop(Client client, Request answered, long mark, long errors) {
    if (client.replyMode() == Client.ReplyMode.STREAM && client.reply().bytesPending() > mark) {
      disconnectReplica(client, answered, client.reply().errors() - errors);
    }
    client.reply().truncate(mark);
    client.flushDeferredMessages();
  }

  /**
   * Disconnects a replica whose command produced a reply. The replica would mistake the reply for
   * part of the replication stream (law L1).
   */
  private void disconnectReplica(Client client, Request answered, long errors) {
    Connection connection = client.connection();
    if (connection != null) {
      LOG.warn(
          "Replica generated a reply to command '{}', disconnecting it: {}",
          UnexpectedErrors.nameOf(answered),
          connection.remoteAddress());
      connection.close();
    }
    if (errors > 0) {
      dispatcher.unexpectedErrors().toReplica(answered, client.reply(), errors);
    }
    client.closeAfterReply();
  }
}
