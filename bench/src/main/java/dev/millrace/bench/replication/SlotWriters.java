package dev.millrace.bench.replication;

import dev.millrace.bench.load.PacedClients;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Clients that send pipelined writes to a two-node cluster at a constant rate and follow redirects.
 * Each has its own keys and tracks their last acknowledged values. Latency is measured from a
 * pipeline's scheduled time to its last acknowledgement, including redirects and retries.
 *
 * <p>Owned by: the thread that started the clients.
 */
final class SlotWriters implements AutoCloseable {
  private static final String ASKING = PlainClient.command("ASKING");
  private static final int CLIENTS = 8;
  private static final int PIPELINE = 10;
  private static final int KEYS_PER_CLIENT = 10_000;

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final List<Integer> ports;

  private final List<Client> clients = new ArrayList<>();
  private final PacedClients running;

  /** Ends the retries of a write after the benchmark has failed. */
  private volatile boolean abandoned;

  /**
   * Starts the clients.
   *
   * @param ports the ports of both nodes; the first node initially owns all slots
   */
  SlotWriters(List<Integer> ports, double perSecond) {
    this.ports = ports;
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(new Client(i));
    }
    running = new PacedClients(clients, perSecond / PIPELINE);
  }

  /** The latencies in microseconds since the previous call. */
  Histogram latencies() throws IOException {
    return running.latencies();
  }

  /**
   * Stops the clients, then verifies and deletes their keys.
   *
   * @return the number of keys written
   * @throws IOException if a key does not have its last acknowledged value
   */
  long drain() throws IOException {
    running.stop();
    running.requireNoFailure();
    long keys = 0;
    for (Client client : clients) {
      keys += client.drain();
    }
    return keys;
  }

  @Override
  public void close() throws IOException {
    abandoned = true;
    running.close();
    for (Client client : clients) {
      for (PlainClient link : client.links.values()) {
        link.close();
      }
    }
  }

  /** One client, with a connection to each node. */
  private final class Client implements PacedClients.Exchange {
    private final int number;
    private final SplittableRandom random;
    private final Map<Integer, PlainClient> links = new HashMap<>();
    private final int[] portOfSlot = new int[ClusterNodes.SLOTS];
    private final long[] acknowledged = new long[KEYS_PER_CLIENT];
    private long writes;

    Client(int number) {
      this.number = number;
      this.random = new SplittableRandom(number);
      Arrays.fill(portOfSlot, ports.getFirst());
    }

    private String name(int key) {
      return "written:" + number + ":" + key;
    }

    private int portOf(int key) {
      return portOfSlot[ClusterNodes.slot(name(key))];
    }

    /** Writes a batch of random keys, retrying until all are acknowledged. */
    @Override
    public void run() throws IOException {
      long start = System.nanoTime();
      writes++;
      Set<Integer> left = new HashSet<>();
      while (left.size() < PIPELINE) {
        left.add(random.nextInt(KEYS_PER_CLIENT));
      }
      while (!left.isEmpty() && !abandoned) {
        int before = left.size();
        for (int port : ports) {
          attempt(port, left.stream().filter(key -> portOf(key) == port).toList(), left);
        }
        if (left.size() == before) {
          if (System.nanoTime() - start > TIMEOUT_NANOS) {
            throw new IOException("a write was not accepted for ten minutes");
          }
          LockSupport.parkNanos(RETRY_NANOS);
        }
      }
    }

    /**
     * Sends the writes to the slot owner and follows ASK redirects to the other node.
     *
     * @param left the pending keys; acknowledged keys are removed
     */
    private void attempt(int port, List<Integer> keys, Set<Integer> left) throws IOException {
      List<Integer> redirected = new ArrayList<>();
      List<String> replies = exchange(port, keys.stream().map(this::set).toList());
      for (int i = 0; i < replies.size(); i++) {
        int key = keys.get(i);
        if (replies.get(i).startsWith("-ASK ")) {
          redirected.add(key);
        } else {
          handleReply(key, replies.get(i), left);
        }
      }
      if (!redirected.isEmpty()) {
        int other = ports.get(1 - ports.indexOf(port));
        replies =
            exchange(
                other, redirected.stream().flatMap(key -> Stream.of(ASKING, set(key))).toList());
        for (int i = 1; i < replies.size(); i += 2) {
          handleReply(redirected.get(i / 2), replies.get(i), left);
        }
      }
    }

    private String set(int key) {
      return PlainClient.command("SET", name(key), value(writes));
    }

    private void handleReply(int key, String reply, Set<Integer> left) throws IOException {
      if (reply.equals("OK")) {
        acknowledged[key] = writes;
        left.remove(key);
      } else if (reply.startsWith("-MOVED ")) {
        String[] words = reply.split("[ :]", -1);
        portOfSlot[Integer.parseInt(words[1])] = Integer.parseInt(words[words.length - 1]);
      } else if (!reply.matches("-(TRYAGAIN|CLUSTERDOWN|LOADING) .*")) {
        throw new IOException("unexpected reply to a write: " + reply);
      }
    }

    /**
     * Sends the commands and returns the replies, or an empty list if the node is unreachable. The
     * next call reconnects.
     */
    private List<String> exchange(int port, List<String> commands) throws IOException {
      if (commands.isEmpty()) {
        return commands;
      }
      try {
        PlainClient link = links.get(port);
        if (link == null) {
          link = new PlainClient(port);
          links.put(port, link);
        }
        return link.pipeline(commands);
      } catch (IOException unreachable) {
        PlainClient broken = links.remove(port);
        if (broken != null) {
          broken.close();
        }
        return List.of();
      }
    }

    private static String value(long write) {
      return "what was written the " + write + "th time by a client that remembers";
    }

    /** Verifies and deletes this client's keys, and returns their count. */
    long drain() throws IOException {
      long keys = 0;
      for (int key = 0; key < KEYS_PER_CLIENT; key++) {
        if (acknowledged[key] != 0) {
          String found = drain(key);
          if (!found.equals(value(acknowledged[key]))) {
            throw new IOException(
                name(key) + " is '" + found + "', not '" + value(acknowledged[key]) + "'");
          }
          keys++;
        }
      }
      return keys;
    }

    private String drain(int key) throws IOException {
      List<String> command = List.of(PlainClient.command("GETDEL", name(key)));
      String reply = String.join("", exchange(portOf(key), command));
      if (reply.startsWith("-MOVED ")) {
        handleReply(key, reply, Set.of());
        reply = String.join("", exchange(portOf(key), command));
      }
      return reply;
    }
  }
}
