package dev.millrace.engine.replication.attached;

import dev.millrace.engine.command.Blocker;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.persistence.lifecycle.AofDurability;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the clients blocked in WAIT and WAITAOF. WAIT ends when replicas have applied the client's
 * writes, and WAITAOF when the writes are fsynced.
 *
 * <p>Owned by: executor thread.
 */
public final class WriteWaits {
  private static final CommandError NO_LOG =
      new CommandError(
          "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.");

  private final Replicas replicas;
  private final AofDurability log;
  private final Clients clients;
  private final UncountedTools tools;
  private final List<Wait> waits = new ArrayList<>();
  private int localWaits;
  private boolean needsAck;

  public WriteWaits(Replicas replicas, AofDurability log, Clients clients) {
    this.replicas = replicas;
    this.tools = new UncountedTools(replicas);
    this.log = log;
    this.clients = clients;
  }

  /** The condition that one blocked client is waiting for. */
  private abstract class Wait implements Blocker {
    final Client client;
    final long offset;

    Wait(Client client) {
      this.client = client;
      this.offset = client.writtenOffset();
    }

    abstract boolean isSatisfied();

    /** Replies with the current acknowledgement counts. */
    abstract void answer(ReplyWriter reply);

    boolean needsLocalFsync() {
      return false;
    }

    @Override
    public void timedOut(Client blocked) {
      answer(blocked.reply());
    }

    @Override
    public void abandoned(Client blocked) {
      forget(this);
    }
  }

  private final class AppliedWait extends Wait {
    private final long wanted;

    AppliedWait(Client client, long wanted) {
      super(client);
      this.wanted = wanted;
    }

    @Override
    boolean isSatisfied() {
      return replicas.acknowledged(offset) >= wanted;
    }

    @Override
    void answer(ReplyWriter reply) {
      reply.integer(replicas.acknowledged(offset));
    }
  }

  private final class DurableWait extends Wait {
    private final boolean needsLocal;
    private final long wanted;

    DurableWait(Client client, boolean needsLocal, long wanted) {
      super(client);
      this.needsLocal = needsLocal;
      this.wanted = wanted;
    }

    private boolean isLocallyDurable() {
      return log.durableOffset() >= offset;
    }

    @Override
    boolean needsLocalFsync() {
      return needsLocal;
    }

    @Override
    boolean isSatisfied() {
      if (needsLocal && !log.isAppendonlyOn()) {
        return true;
      }
      return (!needsLocal || isLocallyDurable()) && replicas.durable(offset) >= wanted;
    }

    @Override
    void answer(ReplyWriter reply) {
      if (needsLocal && !log.isAppendonlyOn()) {
        reply.error(NO_LOG.reply());
        return;
      }
      reply.array(2);
      reply.integer(isLocallyDurable() ? 1 : 0);
      reply.integer(replicas.durable(offset));
    }
  }

  /** Implements WAIT. */
  public void untilApplied(Call call, long wanted, long timeoutMillis) {
    tools.warnIfNeeded("WAIT", wanted, call.serverMillis());
    begin(call, new AppliedWait(call.client(), wanted), timeoutMillis);
  }

  /**
   * Implements WAITAOF.
   *
   * @param needsLocal whether a local fsync is required
   * @param wanted the number of replicas that must fsync
   */
  public void untilDurable(Call call, boolean needsLocal, long wanted, long timeoutMillis) {
    if (needsLocal && !log.isAppendonlyOn()) {
      throw NO_LOG;
    }
    tools.warnIfNeeded("WAITAOF", wanted, call.serverMillis());
    begin(call, new DurableWait(call.client(), needsLocal, wanted), timeoutMillis);
  }

  /**
   * Blocks the client. Replies immediately instead if the condition is already met or blocking is
   * not allowed.
   */
  private void begin(Call call, Wait wait, long timeoutMillis) {
    if (wait.isSatisfied() || wait.client.mayNotBlock()) {
      wait.answer(call.reply());
      return;
    }
    waits.add(wait);
    localWaits += wait.needsLocalFsync() ? 1 : 0;
    needsAck = true;
    clients.block(wait.client, wait, timeoutMillis == 0 ? 0 : call.serverMillis() + timeoutMillis);
  }

  private void forget(Wait wait) {
    if (waits.remove(wait)) {
      localWaits -= wait.needsLocalFsync() ? 1 : 0;
    }
  }

  /**
   * Whether a client has blocked in WAIT or WAITAOF since the last call. If so, the caller must ask
   * the replicas for an ACK.
   */
  public boolean takeAckRequest() {
    boolean asked = needsAck;
    needsAck = false;
    return asked;
  }

  /**
   * Rechecks the clients that wait for a local fsync. Called after each executor loop iteration.
   */
  public void logMayHaveAdvanced() {
    if (localWaits > 0) {
      answer();
    }
  }

  /** Unblocks all clients whose condition is now met. */
  public void answer() {
    for (Wait wait : List.copyOf(waits)) {
      if (wait.isSatisfied()) {
        forget(wait);
        long mark = wait.client.reply().bytesPending();
        wait.answer(wait.client.reply());
        clients.unblock(wait.client, mark);
      }
    }
  }
}
