package dev.millrace.tools.backup.source;

import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks each master of a cluster about itself, because gossip does not tell which slots are open.
 *
 * <p>Owned by: the thread that supervises the shards.
 */
public final class MasterPolls implements Closeable {
  private static final int REPLY_SECONDS_MAX = 2;

  /** What a master says of itself. */
  public record Report(ClusterNode self, boolean hasKeys) {}

  private final Login login;
  private final Map<String, Link> links = new HashMap<>();

  public MasterPolls(Login login) {
    this.login = login;
  }

  /** Returns the reports of the masters that reply, by node ID. */
  public Map<String, Report> poll(Address contact, List<ClusterNode> nodes) throws IOException {
    List<ClusterNode> masters = nodes.stream().filter(node -> node.is("master")).toList();
    for (Map.Entry<String, Link> link : Map.copyOf(links).entrySet()) {
      if (masters.stream().noneMatch(master -> master.id().equals(link.getKey()))) {
        links.remove(link.getKey());
        link.getValue().close();
      }
    }
    Map<String, Report> reports = new ConcurrentHashMap<>();
    // In parallel, so that the timeouts of several masters do not add up.
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (ClusterNode master : masters.stream().filter(ClusterNode::isUp).toList()) {
        List<Address> addresses = addressesOf(contact, master);
        Link link = links.computeIfAbsent(master.id(), Link::new);
        threads.execute(() -> link.poll(addresses, reports));
      }
    }
    return reports;
  }

  /**
   * Returns a node's addresses, or only the one that has worked, because a change would end the
   * link of its backup. With TLS its host name is preferred, because certificates rarely have IP
   * addresses.
   */
  public List<Address> addressesOf(Address contact, ClusterNode node) throws IOException {
    Address numeric = contact.peer(node.address());
    Address preferred = login.usesTls(contact) ? contact.peer(node.namedAddress()) : numeric;
    List<Address> all = Stream.of(preferred, numeric).distinct().toList();
    Link link = links.get(node.id());
    return link != null && link.reached != null && all.contains(link.reached)
        ? List.of(link.reached)
        : all;
  }

  @Override
  public void close() {
    links.values().forEach(Link::close);
  }

  private final class Link {
    private final String id;
    private @Nullable Address reached;
    private @Nullable RespConnection connection;

    Link(String id) {
      this.id = id;
    }

    void poll(List<Address> addresses, Map<String, Report> reports) {
      List<Address> attempts = new ArrayList<>(addresses);
      if (connection != null) {
        // The server's timeout may have closed it.
        attempts.addFirst(addresses.getFirst());
      }
      for (Address address : attempts) {
        try {
          if (connection == null || !address.equals(reached)) {
            close();
            connection = login.connect(address, REPLY_SECONDS_MAX);
          }
          reports.put(id, ask(connection));
          reached = address;
          return;
        } catch (IOException _) {
          // If the master is a shard, its backup reports the cause.
          close();
        }
      }
    }

    private Report ask(RespConnection server) throws IOException {
      ClusterNode self =
          ClusterNode.parse(server.call("CLUSTER", "NODES")).stream()
              .filter(node -> node.is("myself") && node.id().equals(id))
              .findAny()
              .orElseThrow(() -> new IOException("another node has that address"));
      return new Report(self, server.call("INFO", "keyspace").contains("keys="));
    }

    void close() {
      try (RespConnection _ = connection) {
        connection = null;
      } catch (IOException _) {
        // Nothing was left to send.
      }
    }
  }
}
