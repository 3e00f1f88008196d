package dev.millrace.engine.replication;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.net.DetachedConnection;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.List;

/** Lets a simulation process ACKs with the real {@link Replica} class. */
public final class AckReceiver {
  private static final Client CLIENT =
      new Client(0, null, new ReplyWriter(new ReplyPool(), DetachedConnection.create()), 0);

  private final Replica replica = new Replica(CLIENT);

  /** Processes {@code REPLCONF ACK applied [FACK durable]}. */
  public void receive(List<String> ack) {
    long durable = ack.size() > 4 ? Long.parseLong(ack.get(4)) : -1;
    replica.acknowledged(Long.parseLong(ack.get(2)), durable, 0);
  }

  public Replica replica() {
    return replica;
  }
}
