package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.migration.UnsettledKeys;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.ClusterSettings;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.protocol.Request;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Redirects clients to the node that owns their keys. A single-key command on a stable local slot
 * costs one table lookup.
 *
 * <pre>
 *   slot                      keys                   result
 *   owned by another node                            MOVED
 *   owned by this node                               runs
 *   MIGRATING                 all present            runs
 *                             some present           TRYAGAIN
 *                             none present           ASK
 *   IMPORTING, after ASKING   one, or all present    runs
 *                             some missing           TRYAGAIN
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class Redirects implements SlotCheck {
  private static final String CROSSSLOT = "CROSSSLOT Keys in request don't hash to the same slot";
  private static final String UNSERVED = "CLUSTERDOWN Hash slot not served";
  private static final String DOWN = "CLUSTERDOWN The cluster is down";
  private static final String READS_ONLY =
      "CLUSTERDOWN The cluster is down and only accepts read commands";
  private static final String TRYAGAIN = "TRYAGAIN Multiple keys request during rehashing of slot";
  private static final String NOT_SYNCED =
      "TRYAGAIN This replica has not synced with its master yet";
  private static final String NOT_LEADER =
      "TRYAGAIN The slot is being migrated, and this node is not the leader of its shard";
  private static final String FENCED =
      "TRYAGAIN A later MIGRATE or an election has replaced this connection; repeat the command";
  private static final String NOT_LOCAL =
      "ERR Script attempted to access a non local key in a cluster node";

  private static final int COMMANDS = 1024;

  private final Cluster cluster;
  private final ClusterSettings settings;
  private final RedisVersion version;
  private final Endpoints endpoints;
  private final KeySlots keys = new KeySlots();
  private final RestoreFence fence = new RestoreFence();
  private final SlotTable slots;
  private final BooleanSupplier readsAreLinearizable;
  private final BooleanSupplier servesReads;
  private final CommittedReplies committed;
  private final BitSet readAsReplica = new BitSet();

  /**
   * Caches, by command number, whether a command has exactly one key and no cluster restrictions.
   */
  private @Nullable Boolean[] simple = new @Nullable Boolean[COMMANDS];

  private @Nullable Database database;
  private BiPredicate<Request, Command> nodeLocal = (_, _) -> false;

  Redirects(
      Cluster cluster,
      ClusterSettings settings,
      RedisVersion version,
      Endpoints endpoints,
      BooleanSupplier readsAreLinearizable,
      BooleanSupplier servesReads,
      CommittedReplies committed) {
    this.committed = committed;
    this.servesReads = servesReads;
    this.readsAreLinearizable = readsAreLinearizable;
    this.cluster = cluster;
    this.settings = settings;
    this.version = version;
    this.endpoints = endpoints;
    this.slots = cluster.slots();
  }

  /** Sets the database once the keyspace exists. */
  void attach(Database databaseZero, UnsettledKeys unsettled) {
    database = databaseZero;
    keys.countAsPresent(unsettled);
  }

  RestoreFence fence() {
    return fence;
  }

  @Override
  public @Nullable String redirection(Client client, Request request, Command command) {
    long hash = request.keyHash();
    if (hash != 0
        && slots.isServedHere(SlotHashing.slotOf(hash))
        && !client.isAsking()
        && isSimple(command)) {
      return null;
    }
    boolean asking = client.isAsking() || command.has(CommandFlag.ASKING);
    client.options().wasAsking(client.isAsking());
    if (client.isAsking() && endsAsking(client, command)) {
      client.asking(false);
    }
    String refusal = OneDatabase.refusal(request, command);
    if (refusal != null) {
      return refusal;
    }
    String redirect = redirection(client, request, command, asking);
    if (redirect != null && !isAnsweredHere(client, request, command)) {
      return redirect;
    }
    if (cluster.masterData().awaitsSync() && nodeLocal.test(request, command)) {
      return NOT_SYNCED;
    }
    return redirect == null ? null : outage(command.isWrite());
  }

  @Override
  public void answerLocally(BiPredicate<Request, Command> requests) {
    nodeLocal = nodeLocal.or(requests);
  }

  /**
   * Whether to skip the redirect for a request that reads node-local data, such as the change
   * stream. Such a request is redirected in only one case: this node is a replica, and its own
   * master owns the key's slot.
   */
  private boolean isAnsweredHere(Client client, Request request, Command command) {
    if (!nodeLocal.test(request, command)) {
      return false;
    }
    Node master = cluster.nodes().self().master();
    return master == null || master != slots.owner(slot(client, request, command));
  }

  private boolean isSimple(Command command) {
    int number = command.number();
    if (number >= simple.length) {
      simple = Arrays.copyOf(simple, 2 * number);
    }
    Boolean known = simple[number];
    if (known == null) {
      known =
          command.lastKey() == command.firstKey()
              && command.keySpecs().size() == 1
              && !command.has(CommandFlag.ASKING)
              && !OneDatabase.mayRefuse(command);
      simple[number] = known;
    }
    return known;
  }

  /**
   * Whether this command clears the ASKING flag, which lasts for one command or one transaction.
   */
  private static boolean endsAsking(Client client, Command command) {
    return client.transaction().isOpen()
        ? command.has(Trait.ENDS_TRANSACTION)
        : !command.name().equals("multi") && !command.name().equals("asking");
  }

  private @Nullable String redirection(
      Client client, Request request, Command command, boolean asking) {
    int slot = keys.findSlot(client, request, command, null);
    if (slot == KeySlots.NONE) {
      return null;
    }
    if (slot == KeySlots.SEVERAL) {
      return CROSSSLOT;
    }
    Node owner = slots.owner(slot);
    if (owner == null) {
      return UNSERVED;
    }
    boolean isPubSub = command.group().equals("pubsub");
    if (!cluster.isOk()) {
      String refusal = isPubSub ? pubSubOutage() : outage(keys.writes());
      if (refusal != null) {
        return refusal;
      }
    }
    Node self = cluster.nodes().self();
    Node target = owner == self ? slots.migratingTo(slot) : null;
    boolean importing = target == null && slots.importingFrom(slot) != null;
    if (command.has(CommandFlag.ASKING)
        && (importing || owner == self)
        && !client.isMasterOrInternal()
        && !fence.admits(client, slot, importing)) {
      client.closeAfterReply();
      return FENCED;
    }
    if (target != null || importing) {
      if (command.name().equals("migrate")) {
        return null;
      }
      if (!isPubSub && (target != null || asking)) {
        if (committed.areImpossible()) {
          return NOT_LEADER;
        }
        committed.hold(client);
      }
      if (!isPubSub) {
        keys.findSlot(client, request, command, Objects.requireNonNull(database));
      }
      if (target != null && keys.absent() > 0) {
        return keys.present() > 0 ? TRYAGAIN : ask(slot, target, client);
      }
      if (importing && asking) {
        return keys.hasDistinctKeys() && keys.absent() > 0 ? TRYAGAIN : null;
      }
    }
    if (owner == self) {
      return null;
    }
    if (!mayReadHere(client, owner, isPubSub || publishesInExec())) {
      return moved(slot, owner, client);
    }
    if (isPubSub || !readsAreLinearizable.getAsBoolean()) {
      return null;
    }
    if (cluster.openSlots().isMigratedByMaster(slot) || cluster.storedRecord().isMigrating(slot)) {
      // Redirect to the master while it migrates this slot. Only the master can tell whether a
      // missing key has moved or does not exist.
      return moved(slot, owner, client);
    }
    readAsReplica.set(slot);
    return null;
  }

  /**
   * Returns the slots in which this replica has served linearizable reads. The set is not a copy:
   * the caller clears it after reading it.
   */
  BitSet readAsReplica() {
    return readAsReplica;
  }

  /**
   * Whether the transaction publishes to a shard channel. Since Redis 7.4, a replica may run such a
   * transaction even if the client has not sent READONLY.
   */
  private boolean publishesInExec() {
    return keys.namesChannels() && !version.isRedis70();
  }

  private String moved(int slot, Node owner, Client client) {
    if (cluster.releases().isUnclaimed(slot)) {
      committed.hold(client);
    }
    return cluster.isAvailable(slot, owner)
        ? "MOVED " + slot + " " + endpoints.of(owner, client)
        : UNSERVED;
  }

  private String ask(int slot, Node target, Client client) {
    return target.hasAddress() ? "ASK " + slot + " " + endpoints.of(target, client) : UNSERVED;
  }

  private @Nullable String pubSubOutage() {
    return settings.allowPubsubshardWhenDown.value() ? null : DOWN;
  }

  @Override
  public @Nullable String outage(boolean isWrite) {
    if (cluster.isOk()) {
      return null;
    }
    if (!settings.allowReadsWhenDown.value()) {
      return DOWN;
    }
    return isWrite ? READS_ONLY : null;
  }

  /** Whether this replica may serve the read on behalf of its master. */
  private boolean mayReadHere(Client client, Node owner, boolean isPubSub) {
    return cluster.nodes().self().master() == owner
        && !keys.writes()
        && (isPubSub || (client.options().readsFromReplica() && servesReads.getAsBoolean()));
  }

  @Override
  public int slot(Client client, Request request, Command command) {
    return keys.findSlot(client, request, command, null);
  }

  @Override
  public boolean isOwnedByShard(int slot) {
    Node self = cluster.nodes().self();
    return slots.owner(slot) == Objects.requireNonNullElse(self.master(), self);
  }

  @Override
  public boolean isMigrating(int slot) {
    return slots.isOpen(slot);
  }

  @Override
  public @Nullable String refusalInScript(Client caller, Request request, Command command) {
    String refusal = OneDatabase.refusal(request, command);
    if (refusal != null) {
      return refusal;
    }
    String redirect = redirection(caller, request, command, caller.options().wasAsking());
    if (redirect == null) {
      return null;
    }
    return switch (redirect) {
      case DOWN -> "ERR Script attempted to execute a command while the cluster is down";
      case READS_ONLY ->
          "ERR Script attempted to execute a write command while the cluster is down and readonly";
      default -> version.isRedis70() ? NOT_LOCAL : whyNotLocal(redirect, command);
    };
  }

  private static String whyNotLocal(String redirection, Command command) {
    return switch (redirection) {
      case UNSERVED -> "ERR Script attempted to access a slot not served";
      case CROSSSLOT ->
          "ERR Command '"
              + command.fullName()
              + "' in script attempted to access keys that don't hash to the same slot";
      case TRYAGAIN ->
          "ERR Unable to execute command '"
              + command.fullName()
              + "' in script because undeclared keys were accessed during rehashing of the slot";
      default -> NOT_LOCAL;
    };
  }

  /** The error for a client blocked on a key that this node no longer serves, or null. */
  @Nullable String whileWaiting(Client client, Request request, Command command) {
    if (!cluster.isOk()) {
      return DOWN;
    }
    int slot = keys.findSlot(client, request, command, null);
    if (slot < 0) {
      return null;
    }
    Node owner = slots.owner(slot);
    if (owner == null) {
      return UNSERVED;
    }
    boolean here =
        owner == cluster.nodes().self()
            || slots.importingFrom(slot) != null
            || mayReadHere(client, owner, false);
    return here ? null : moved(slot, owner, client);
  }

  /**
   * Like {@link #whileWaiting}, but also redirects the client if its slot is MIGRATING and one of
   * its keys has already moved. Running the command here would create that key again, so it would
   * exist on two nodes.
   */
  @Override
  public @Nullable String redirectionOfBlocked(Client client, Request request, Command command) {
    String redirect = whileWaiting(client, request, command);
    int slot = keys.findSlot(client, request, command, null);
    return redirect == null && slot >= 0 && slots.migratingTo(slot) != null
        ? redirection(client, request, command, false)
        : redirect;
  }
}
