package dev.millrace.engine.changes;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.command.Blocker;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A pending change stream request, which blocks its client until the reply is ready.
 *
 * <p>Owned by: executor thread; final fields may be read by any thread.
 */
final class PendingRequest implements Blocker {
  private final Clients clients;
  private final Client client;
  private final List<byte[]> arguments;
  private final boolean changesGroups;
  private final int protocol;
  private final ReplicationHistory history;
  private final long offset;
  private final boolean isOnReplica;
  private Supplier<@Nullable String> denial = () -> null;
  private volatile boolean done;

  /**
   * Creates a request.
   *
   * @param arguments the command name and arguments
   * @param changesGroups whether the command modifies consumer groups
   * @param replication supplies the current replication history and offset; the AOF may not have
   *     recorded them yet
   */
  PendingRequest(
      Clients clients,
      Client client,
      List<byte[]> arguments,
      boolean changesGroups,
      ReplicaLinks replication,
      boolean isOnReplica) {
    this.isOnReplica = isOnReplica;
    history = replication.history();
    offset = replication.offset();
    this.clients = clients;
    this.client = client;
    this.arguments = arguments;
    this.changesGroups = changesGroups;
    this.protocol = client.reply().protocol();
  }

  boolean isOnReplica() {
    return isOnReplica;
  }

  /** Blocks the client. */
  void begin() {
    clients.block(client, this, 0);
  }

  /**
   * Sets a check to run just before the reply is sent. If the check returns an error, the client
   * gets that error instead of the reply.
   */
  void checkBeforeAnswer(Supplier<@Nullable String> check) {
    denial = check;
  }

  /** Sends the reply if the client is still waiting. */
  void answer(ReplyBuffer reply) {
    String denied = done ? null : denial.get();
    if (denied != null) {
      refuse(denied);
    }
    if (done) {
      reply.discardChain();
    } else if (Memory.getByte(reply.address()) == '-') {
      String error = StreamArguments.text(reply.chainToArray()).substring(1).stripTrailing();
      reply.discardChain();
      refuse(error);
    } else {
      end(to -> {
        for (ReplyBuffer piece = reply; piece != null; piece = piece.next()) {
          to.raw(piece.address(), piece.length());
        }
      });
      reply.discardChain();
    }
  }

  /** Sends the null reply if the client is still waiting. */
  void answerNothing() {
    if (!done) {
      end(ReplyWriter::nullArray);
    }
  }

  /** Sends an error if the client is still waiting. */
  void refuse(String error) {
    if (!done) {
      end(to -> to.error(error));
    }
  }

  private void end(Consumer<ReplyWriter> reply) {
    done = true;
    long mark = client.reply().bytesPending();
    reply.accept(client.reply());
    clients.unblock(client, mark);
  }

  /** Makes the client's next WAIT cover the replication stream up to an offset. */
  void wroteUpTo(long end) {
    if (!done) {
      client.wroteUpTo(end);
    }
  }

  ReplicationHistory history() {
    return history;
  }

  long offset() {
    return offset;
  }

  List<byte[]> arguments() {
    return arguments;
  }

  boolean changesGroups() {
    return changesGroups;
  }

  boolean isXgroup() {
    return StreamArguments.at(arguments, 0).equals("xgroup");
  }

  /** Whether the null reply tells this client only that nothing new can be read yet. */
  boolean readsNewChanges() {
    String name = StreamArguments.at(arguments, 0);
    return name.equals("xread")
        || (name.equals("xreadgroup")
            && StreamArguments.at(arguments, arguments.size() - 1).equals(">"));
  }

  int protocol() {
    return protocol;
  }

  /** Whether the request has been answered or abandoned. */
  boolean isDone() {
    return done;
  }

  /** Whether the request may wait indefinitely. Without BLOCK, it waits only for disk reads. */
  @Override
  public boolean isOpenEnded() {
    return StreamArguments.of(arguments).blockMillis() >= 0;
  }

  @Override
  public void timedOut(Client blocked) {
    blocked.reply().nullArray();
  }

  @Override
  public void abandoned(Client blocked) {
    done = true;
  }
}
