package dev.millrace.tools.backup.source;

import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.backup.target.Destination;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the masters to back up from the given addresses, which may be a server, Sentinels,
 * voters or cluster nodes.
 *
 * <p>Threads: one thread calls {@link #refresh}; any thread may use the {@link MasterSource}s.
 */
public final class Topology implements Closeable {
  private static final int REPLY_SECONDS_MAX = 5;
  private static final int LAST_CONTACTS_MAX = 2;

  private enum Kind {
    UNKNOWN,
    SERVER,
    SENTINEL,
    CLUSTER
  }

  @FunctionalInterface
  private interface Query<T> {
    T ask(Address contact, RespConnection server) throws IOException;
  }

  private final Login login;
  private final List<Address> given;
  private final Destination destination;
  private final ClusterShards cluster;
  private final MasterPolls polls;
  private final ListedNodes listed = new ListedNodes();
  private final boolean allShards;
  private final SequencedSet<Address> contacts = new LinkedHashSet<>();
  private String masterName;
  private String replicationId = "";
  private boolean hasBeenMaster;

  private volatile Kind kind = Kind.UNKNOWN;

  /**
   * The master addresses, keyed by shard name (the shard's subdirectory). Outside a cluster, the
   * name is the empty string.
   */
  private volatile Map<String, Address> masters = Map.of();

  public Topology(
      Login login,
      List<Address> given,
      String masterName,
      boolean allShards,
      Destination destination) {
    this.login = login;
    this.given = given;
    this.masterName = masterName;
    this.allShards = allShards;
    this.destination = destination;
    this.cluster = new ClusterShards(destination);
    this.polls = new MasterPolls(login);
    contacts.addAll(given);
  }

  public Set<String> shards() {
    return masters.keySet();
  }

  public boolean isCluster() {
    return kind == Kind.CLUSTER;
  }

  /** Whether a shard has begun to wait for {@link #refresh} since the last call. */
  public boolean takeRefreshRequest() {
    return listed.takePollRequest();
  }

  public MasterSource sourceOf(String shard) {
    return new MasterSource() {
      @Override
      public @Nullable Address master() {
        return masters.get(shard);
      }

      @Override
      public @Nullable ListedNodes listedNodes() {
        return isCluster() ? listed : null;
      }
    };
  }

  /** Looks up the current masters. For a cluster, also updates the shard list in the backup. */
  public void refresh() throws IOException {
    masters =
        askAny((contact, server) -> {
          requireSameKind(destination.shards());
          return switch (kind) {
            case SENTINEL -> Map.of("", askSentinel(contact, server));
            case CLUSTER -> askCluster(contact, server);
            default -> Map.of("", askServer(contact, server));
          };
        });
    cluster.requireSaved();
  }

  /**
   * Refreshes a cluster after its backups have ended. It asks few nodes, because each one that does
   * not reply delays the exit.
   */
  public void refreshAtEnd() throws IOException {
    cluster.stopRetiring();
    contacts.retainAll(contacts.stream().limit(LAST_CONTACTS_MAX).toList());
    refresh();
  }

  /**
   * Asks the servers for the replication IDs or cluster node IDs that identify their dataset.
   * Unlike {@link #refresh}, this writes nothing to the backup.
   */
  public Lineage lineage(Login ofMaster) throws IOException {
    return askAny((contact, server) -> {
      requireSameKind(destination.stored().shards());
      if (kind == Kind.CLUSTER) {
        List<ClusterNode> nodes = ClusterNode.parse(server.call("CLUSTER", "NODES"));
        return new Lineage(
            nodes.stream().map(ClusterNode::id).collect(Collectors.toSet()),
            null,
            nodes.stream()
                .map(node -> node.id() + " " + node.address())
                .collect(Collectors.toSet()));
      }
      Address address = kind == Kind.SENTINEL ? askSentinel(contact, server) : contact;
      try (RespConnection master = ofMaster.connect(address, REPLY_SECONDS_MAX)) {
        return Lineage.of(master);
      }
    });
  }

  /**
   * Like {@link #lineage}, but a replica without a link is represented by its master. Its own
   * replication ID may be outdated, as after a failover.
   */
  public Lineage lineageOfGroup(Login ofMaster) throws IOException {
    return askAny((contact, server) -> {
      InfoText info = server.info("replication");
      if (kind != Kind.SERVER || !info.text("master_link_status").equals("down")) {
        return lineage(ofMaster);
      }
      Address address = contact.peer(info.text("master_host") + ":" + info.text("master_port"));
      try (RespConnection master = ofMaster.connect(address, REPLY_SECONDS_MAX)) {
        return Lineage.of(master);
      }
    });
  }

  private void requireSameKind(List<ShardList.Shard> stored) throws IOException {
    if (kind != Kind.CLUSTER && !stored.isEmpty()) {
      throw new IOException(
          destination + " is the backup of a whole cluster; use another directory or prefix");
    }
  }

  /** Tries the query on each known address in turn, and returns the first successful result. */
  private <T> T askAny(Query<T> query) throws IOException {
    IOException failure = null;
    for (Address contact : List.copyOf(contacts)) {
      try (RespConnection server = login.connect(contact, REPLY_SECONDS_MAX)) {
        findKind(contact, server);
        return query.ask(contact, server);
      } catch (IOException e) {
        failure = failure == null ? e : failure;
        if (kind != Kind.SERVER) {
          contacts.remove(contact);
          contacts.add(contact);
        }
      }
    }
    throw Objects.requireNonNull(failure);
  }

  private void findKind(Address contact, RespConnection server) throws IOException {
    if (kind == Kind.UNKNOWN) {
      kind =
          server.isSentinel()
              ? Kind.SENTINEL
              : allShards && server.info("cluster").text("cluster_enabled").equals("1")
                  ? Kind.CLUSTER
                  : Kind.SERVER;
    }

    if (kind != Kind.SENTINEL && !masterName.isEmpty()) {
      throw new IOException(
          "--master-name needs a Sentinel or a voter, and " + contact + " is neither");
    }
  }

  /**
   * Returns the server to back up when there is no Sentinel or cluster to ask. Also remembers the
   * addresses of the server's replicas. If the master later becomes unreachable or is demoted, the
   * backup switches to the replica that was promoted.
   */
  private Address askServer(Address contact, RespConnection server) throws IOException {
    InfoText info = server.info("replication");
    boolean isMaster = info.text("role").equals("master");
    boolean isSuccessor =
        isMaster
            && List.of(info.text("master_replid"), info.text("master_replid2"))
                .contains(replicationId);
    if (!masters.isEmpty() && !masters.containsValue(contact) && !isSuccessor) {
      throw new IOException(contact + " has not been promoted");
    }
    replicationId = info.text("master_replid");
    contacts.clear();
    contacts.add(contact);
    hasBeenMaster |= isMaster;
    if (hasBeenMaster && !isMaster && info.number("master_port") > 0) {
      contacts.addFirst(contact.peer(info.text("master_host") + ":" + info.number("master_port")));
    }
    if (isMaster) {
      contacts.addAll(replicasOf(contact, info));
    }
    return contact;
  }

  /** The replicas that a server's {@code INFO replication} lists with a port. */
  static List<Address> replicasOf(Address server, InfoText info) throws IOException {
    List<Address> replicas = new ArrayList<>();
    for (int i = 0; !info.text("slave" + i).isEmpty(); i++) {
      String replica = info.text("slave" + i).replaceAll("ip=([^,]+),port=(\\d+),.*", "$1:$2");
      if (replica.matches("[^=,]+:[1-9]\\d*")) {
        replicas.add(server.peer(replica));
      }
    }
    return replicas;
  }

  private Address askSentinel(Address contact, RespConnection sentinel) throws IOException {
    if (masterName.isEmpty()) {
      List<String> names =
          sentinel.list("SENTINEL", "MASTERS").stream()
              .map(master -> field(master, "name"))
              .toList();
      if (names.isEmpty()) {
        throw new NoMasterException(contact + " knows no master yet");
      }
      if (names.size() > 1) {
        throw new IOException(
            contact + " monitors the masters " + names + "; choose one with --master-name");
      }
      masterName = names.getFirst();
    }
    List<?> address = sentinel.list("SENTINEL", "GET-MASTER-ADDR-BY-NAME", masterName);
    if (address.size() != 2) {
      throw new NoMasterException(contact + " knows no master named " + masterName);
    }

    for (Object other : sentinel.list("SENTINEL", "SENTINELS", masterName)) {
      contacts.add(contact.peer(field(other, "ip") + ":" + field(other, "port")));
    }
    return contact.peer(address.getFirst() + ":" + address.getLast());
  }

  static String field(Object reply, String name) {
    List<?> pairs = reply instanceof List<?> list ? list : List.of();
    for (int i = 0; i + 1 < pairs.size(); i += 2) {
      if (pairs.get(i).equals(name)) {
        return pairs.get(i + 1).toString();
      }
    }
    return "";
  }

  private Map<String, Address> askCluster(Address contact, RespConnection server)
      throws IOException {
    long beganNanos = System.nanoTime();
    long asked = millisAt(server);
    Map<String, MasterPolls.Report> reports = polls.poll(contact, nodesOf(contact, server));
    // Ask again, or a slot whose import has just ended would seem never to have moved.
    List<ClusterNode> nodes = nodesOf(contact, server);
    long now = millisAt(server);
    Map<String, ClusterNode> shards;
    try {
      shards = cluster.update(nodes, reports, asked, now);
      listed.stored(destination.shards(), beganNanos);
    } catch (IOException e) {
      listed.failedToStore();
      throw e;
    }
    Map<String, Address> found = new TreeMap<>();
    for (Map.Entry<String, ClusterNode> shard : shards.entrySet()) {
      found.put(shard.getKey(), polls.addressesOf(contact, shard.getValue()).getFirst());
      for (ClusterNode member : shard.getValue().withReplicasAmong(nodes)) {
        contacts.addAll(polls.addressesOf(contact, member));
      }
    }
    return found;
  }

  /** A restore compares this time with those of the masters, so it is not by our own clock. */
  private static long millisAt(RespConnection server) throws IOException {
    String micros = server.infoIfAllowed("server").text("server_time_usec");
    return micros.matches("\\d{1,18}") ? Long.parseLong(micros) / 1000 : System.currentTimeMillis();
  }

  private List<ClusterNode> nodesOf(Address contact, RespConnection server) throws IOException {
    List<ClusterNode> nodes = ClusterNode.parse(server.call("CLUSTER", "NODES"));
    if (nodes.stream().noneMatch(ClusterNode::hasSlots)) {
      throw new NoMasterException(contact + " is a cluster node that knows no master with slots");
    }
    if (!given.contains(contact) && cluster.isAnotherCluster(nodes)) {
      throw new IOException(contact + " now belongs to another cluster");
    }
    return nodes;
  }

  /** Closes the connections that {@link #refresh} keeps. */
  @Override
  public void close() {
    polls.close();
  }
}
