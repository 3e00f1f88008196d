package dev.millrace.engine.limits;

import dev.millrace.engine.admin.ClientDescription;
import dev.millrace.engine.admin.ClientMemory;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Statistics;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what clients take within {@code maxmemory-clients}: over it, those that take most are
 * closed, replicas and those that asked for {@code CLIENT NO-EVICT} spared. The sum also counts for
 * {@code maxmemory}.
 *
 * <p>While neither limit is set nobody is counted. Otherwise a client is counted at the end of each
 * round in which it got a reply, and all of them ten times a second: a request that is still
 * arriving grows unseen by the executor.
 *
 * <p>Owned by: executor thread.
 */
final class ClientEviction implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(ClientEviction.class);
  private static final Pattern CHOSEN_BY_CLIENT = Pattern.compile("(?<= name=| user=)\\S+");

  /** With less than this nobody could talk to the server any more. */
  private static final long LIMIT_BYTES_MIN = 128 * 1024;

  private static final long UNDER_WAY_BYTES_MAX = 1024 * 1024;

  private final Config config;
  private final Clients clients;
  private final Statistics statistics;

  /** Who got a reply in the last round and may not have taken it when he was counted. */
  private final List<Client> answered = new ArrayList<>();

  private long totalBytes;
  private long limitBytes = Long.MAX_VALUE;

  /** Nobody is counted yet. */
  ClientEviction(Config config, Clients clients, Statistics statistics) {
    this.config = config;
    this.clients = clients;
    this.statistics = statistics;
  }

  /** What clients took when they were counted last; 0 while there is no limit. */
  long countedBytes() {
    return totalBytes;
  }

  /** What clients take now: replicas, or all others. */
  long bytesNow(boolean replicas) {
    long bytes = 0;
    for (Client client : clients.all()) {
      if (client.isReplica() == replicas) {
        bytes += ClientMemory.totalBytes(client);
      }
    }
    return bytes;
  }

  /** Counts whoever got a reply in this round. */
  void endOfRound() {
    if (!isCounting()) {
      return;
    }
    long limit = limitBytes();
    if (limit != limitBytes) {
      limitBytes = limit;
      countAll();
    }
    answered.clear();
    answered.addAll(clients.withOutput());
    countAnswered();
    evict(limit);
  }

  /**
   * Counts once more whoever got a reply in the last round, for by now it has left as a rule: no
   * key should go for its sake. Nor for what {@code running} has sent and is being carried out, if
   * that is of a usual size: it is gone in a moment.
   *
   * @return what all clients take but for that
   */
  long countAgain(@Nullable Client running) {
    countAnswered();
    answered.clear();
    if (running == null || running.batch() == null || running.replica() != null) {
      return totalBytes;
    }
    count(running);
    return totalBytes - Math.min(running.batch().heldBytes(), UNDER_WAY_BYTES_MAX);
  }

  private void countAnswered() {
    for (int i = 0; i < answered.size(); i++) {
      count(answered.get(i));
    }
  }

  @Override
  public void tick(long nowMillis) {
    if (!isCounting()) {
      totalBytes = 0;
      answered.clear();
      return;
    }
    countAll();
    evict(limitBytes());
  }

  private void countAll() {
    totalBytes = 0;
    for (Client client : clients.all()) {
      client.countedBytes(0);
      count(client);
    }
  }

  /** A client is gone. */
  void forget(Client client) {
    totalBytes = Math.max(0, totalBytes - client.countedBytes());
    client.countedBytes(0);
  }

  private boolean isCounting() {
    return config.network.maxmemoryClients.value() != 0 || config.memory.maxmemory.value() != 0;
  }

  private void count(Client client) {
    long now =
        Clients.isDisconnecting(client) || client.isReplica() ? 0 : ClientMemory.totalBytes(client);
    totalBytes += now - client.countedBytes();
    client.countedBytes(now);
  }

  private long limitBytes() {
    long limit = config.network.maxmemoryClients.bytesOf(config.memory.maxmemory.value());
    return limit == 0 ? Long.MAX_VALUE : Math.max(limit, LIMIT_BYTES_MIN);
  }

  private void evict(long limit) {
    if (totalBytes < limit) {
      return;
    }
    List<Client> candidates = new ArrayList<>();
    for (Client client : clients.all()) {
      if (client.connection() != null && client.countedBytes() > 0 && !client.isNoEvict()) {
        candidates.add(client);
      }
    }
    candidates.sort((a, b) -> Long.compare(b.countedBytes(), a.countedBytes()));
    for (int i = 0; i < candidates.size() && totalBytes >= limit; i++) {
      close(candidates.get(i));
    }
  }

  private void close(Client client) {
    String description =
        ClientDescription.line(
            client, client.lastInteractionMillis(), config.server.redisVersion.value());
    LOG.info(
        "Evicting client: {}",
        CHOSEN_BY_CLIENT.matcher(description).replaceAll(ClientEviction::forLog));
    statistics.clientEvicted();
    Connection connection = Objects.requireNonNull(client.connection());
    forget(client);
    client.closeAfterReply();
    client.reply().drop();
    connection.close();
  }

  private static String forLog(MatchResult name) {
    return Matcher.quoteReplacement(UserData.forLog(name.group()));
  }
}
