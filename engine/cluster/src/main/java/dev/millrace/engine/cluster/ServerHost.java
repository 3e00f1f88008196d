package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.migration.Copies;
import dev.millrace.engine.cluster.migration.UnsettledKeys;
import dev.millrace.engine.cluster.state.Host;
import dev.millrace.engine.cluster.state.SlotRange;
import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import dev.millrace.engine.pubsub.Frame;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.role.LinkStatus;
import dev.millrace.engine.replication.role.Role;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Host} on top of the real server.
 *
 * <p>Owned by: executor thread.
 */
final class ServerHost implements Host {
  private static final int STALL_SECONDS = 3;

  private static final byte[] FLUSHALL = "FLUSHALL".getBytes(StandardCharsets.US_ASCII);

  private final Frame channel = new Frame();
  private final Frame text = new Frame();
  private final BitSet left = new BitSet();
  private @Nullable PluginContext context;
  private final BitSet lost = new BitSet();
  private @Nullable Copies copies;
  private @Nullable UnsettledKeys unsettled;
  private Consumer<BitSet> onSlotsLeft = gone -> {};

  /**
   * Connects this host to the server, once the server exists.
   *
   * @param slotCopies tracks the keys that are stored on this node but belong to other masters
   * @param left called with the slots that this shard no longer owns
   */
  void attach(PluginContext server, Copies slotCopies, UnsettledKeys sent, Consumer<BitSet> left) {
    unsettled = sent;
    context = server;
    copies = slotCopies;
    onSlotsLeft = left;
  }

  private Copies copies() {
    return Objects.requireNonNull(copies);
  }

  UnsettledKeys unsettled() {
    return Objects.requireNonNull(unsettled);
  }

  private PluginContext server() {
    return Objects.requireNonNull(context);
  }

  @Override
  public long offset() {
    return server().replication().offset();
  }

  @Override
  public long replicasAt(long offset) {
    return server().replication().replicas().attached().stream()
        .filter(replica -> replica.isServer() && replica.state() == Replica.State.ONLINE)
        .filter(replica -> replica.ackOffset() >= offset)
        .count();
  }

  @Override
  public ReplicaFacts facts() {
    // A Valkey master can send keys outside database 0, which this node could not serve.
    Keyspace keyspace = server().keyspace();
    ReplicaFacts facts = server().role().facts();
    return keyspace.size() == keyspace.database(0).size() ? facts : facts.with(Content.INCOMPLETE);
  }

  @Override
  public boolean isHidden() {
    return server().role().isHidden();
  }

  @Override
  public boolean isLinkUp() {
    return server().role().isLinkUp();
  }

  @Override
  public boolean isFollowing() {
    Role role = server().role();
    return isLedByVoters()
        || (role.isReplica() && !role.master().equals(ReplicaOf.PENDING_ELECTION));
  }

  @Override
  public boolean isLedByVoters() {
    return server().config().consensus.isOn();
  }

  @Override
  public void follow(Address master) {
    lost.clear();
    if (!isLedByVoters()) {
      server().role().follow(new Directives(server().config()).replicationAddress(master));
    }
  }

  @Override
  public void forgot(Address node) {
    ReplicaOf address = new Directives(server().config()).replicationAddress(node);
    server().replication().forgetNode(address.text());
  }

  @Override
  public void reconnectIfStalled() {
    Role role = server().role();
    LinkStatus link = role.link();
    if (isLedByVoters() || link == null) {
      return;
    }
    if (link.isConnecting()) {
      // Only a new link ends the wait for a connection.
      role.follow(role.master());
    } else if (link.isConnected() && link.silentSeconds() >= STALL_SECONDS) {
      link.disconnect("the link was silent while the master seemed to restart");
    }
  }

  @Override
  public void promote() {
    if (!isLedByVoters()) {
      server().role().promote();
    }
  }

  @Override
  public long keys() {
    // A consensus follower reports zero keys, because its keys belong to its leader. The cluster
    // may still list the follower as a master, and a master with keys is not allowed to become a
    // replica.
    boolean hasOwn = !isLedByVoters() || !server().role().isReplica();
    return hasOwn ? server().keyspace().slots().keys() : 0;
  }

  @Override
  public long keys(int slot) {
    return copies().has(slot)
        ? 0
        : server().keyspace().slots().keys(slot) + unsettled().deleted(slot);
  }

  @Override
  public void drop(int slot) {
    if (lost.isEmpty()) {
      // Schedule the task only for the first lost slot. It handles all slots lost by the time it
      // runs.
      server().executor().execute(this::markLost);
    }
    lost.set(slot);
  }

  /**
   * Marks the slots that this node has lost, so that their keys are deleted later (see {@link
   * Copies}). Each mark is stored as an extra key, so this marks whole slot ranges instead of
   * single slots. While this node may not write, the slots stay pending, and each tick tries again.
   */
  void markLost() {
    if (!lost.isEmpty() && copies().isWritable()) {
      markLostOrRefuse();
    }
  }

  private void markLostOrRefuse() {
    BitSet copied = new BitSet();
    for (SlotRange range : SlotRange.of(lost)) {
      if (IntStream.rangeClosed(range.first(), range.last()).anyMatch(slot -> keys(slot) > 0)) {
        copied.set(range.first(), range.last() + 1);
      }
    }
    if (!copied.isEmpty()) {
      copies().mark(copied);
    }
    lost.clear();
  }

  @Override
  public void deleteCopies(int slot) {
    // A later mark would also cover the keys that are about to be imported.
    if (lost.get(slot)) {
      markLostOrRefuse();
    }
    copies().forget(slot);
  }

  @Override
  public void flush() {
    server().commands().run(0, List.of(FLUSHALL));
  }

  @Override
  public void holdWrites(boolean held) {
    server().clients().pauses().holdWrites(Pauses.Holder.CLUSTER, held);
  }

  @Override
  public void leftShard(int slot) {
    if (left.isEmpty() && context != null) {
      // Schedule only one notification task at a time. That task covers every slot that leaves this
      // shard before it runs.
      server().executor().execute(this::notifyListeners);
    }
    left.set(slot);
  }

  private void notifyListeners() {
    onSlotsLeft.accept(left);
    server()
        .channels()
        .retainShardChannels(
            (name, length, isPattern) -> !left.get(SlotHashing.slot(name, length)));
    left.clear();
  }

  @Override
  public void deliver(Body.Message message, boolean toShard) {
    channel.beginPart().raw(message.channel());
    text.beginPart().raw(message.text());
    int length = (int) channel.bytes();
    if (toShard) {
      server().channels().publishToShard(channel.address(), length, text.address(), text.bytes());
    } else {
      server().channels().publish(channel.address(), length, text.address(), text.bytes());
    }
    channel.done();
    text.done();
  }

  /** Frees the memory. The executor must have stopped. */
  void close() {
    channel.close();
    text.close();
  }
}
