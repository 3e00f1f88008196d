package dev.millrace.tools.backup.source;

import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The servers that may be sent the password: those that the operator gave, and those that they name
 * as members of their deployment. An address that is only recorded in a backup is not among them.
 */
public final class NamedServers {
  private static final int REPLY_SECONDS_MAX = 5;

  private final Set<InetSocketAddress> all = new HashSet<>();
  private final Login ofServers;

  /**
   * Asks the given servers. One that does not answer names nothing.
   *
   * @param ofGiven differs from {@code ofServers} if Sentinels have a password of their own
   */
  public NamedServers(List<Address> given, Login ofGiven, Login ofServers) {
    this.ofServers = ofServers;
    for (Address contact : given) {
      add(contact);
      try (RespConnection server = ofGiven.connect(contact, REPLY_SECONDS_MAX)) {
        if (server.isSentinel()) {
          askSentinel(contact, server);
        } else {
          askServer(contact, server);
        }
      } catch (IOException e) {
        // The backup reports this when it looks for the master.
      }
    }
  }

  public boolean contains(InetSocketAddress address) {
    return all.contains(address);
  }

  private void askSentinel(Address contact, RespConnection sentinel) throws IOException {
    for (Object master : sentinel.list("SENTINEL", "MASTERS")) {
      String name = Topology.field(master, "name");
      List<Object> members = new ArrayList<>(List.of(master));
      members.addAll(sentinel.list("SENTINEL", "SENTINELS", name));
      members.addAll(sentinel.list("SENTINEL", "REPLICAS", name));
      for (Object member : members) {
        add(contact.peer(Topology.field(member, "ip") + ":" + Topology.field(member, "port")));
      }
    }
  }

  private void askServer(Address contact, RespConnection server) throws IOException {
    if (server.info("cluster").text("cluster_enabled").equals("1")) {
      for (ClusterNode node : ClusterNode.parse(server.call("CLUSTER", "NODES"))) {
        add(contact.peer(node.address()));
        add(contact.peer(node.namedAddress()));
      }
      return;
    }
    InfoText info = server.info("replication");
    addReplicas(contact, info);
    if (!info.text("master_host").isEmpty()) {
      Address master = contact.peer(info.text("master_host") + ":" + info.number("master_port"));
      add(master);
      try (RespConnection ofMaster = ofServers.connect(master, REPLY_SECONDS_MAX)) {
        addReplicas(master, ofMaster.info("replication"));
      }
    }
  }

  private void addReplicas(Address master, InfoText info) throws IOException {
    for (Address replica : Topology.replicasOf(master, info)) {
      add(replica);
    }
  }

  private void add(Address address) {
    try {
      for (InetAddress each : InetAddress.getAllByName(address.host())) {
        all.add(new InetSocketAddress(each, address.port()));
      }
    } catch (UnknownHostException e) {
      // Nothing can connect to that name.
    }
  }
}
