package dev.millrace.engine.limits;

import dev.millrace.engine.admin.clients.ClientDescription;
import dev.millrace.engine.admin.clients.ClientMemory;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CountedMemory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.MachineMemory;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.protocol.BorrowedValues;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the memory of clients, and closes the largest ones when the total is too high. The limit
 * is {@code maxmemory-clients} if that is set, and otherwise the {@link BufferBudget}. Replicas and
 * {@code CLIENT NO-EVICT} clients are exempt.
 *
 * <p>A client's <em>buffered</em> memory is its unread replies, plus the requests that queue up
 * while the client is blocked or not reading. Buffered memory does not count toward {@code
 * maxmemory}; all other client memory does. A value that replies borrow is not counted while the
 * dataset holds it, and afterwards for only one of its readers.
 *
 * <p>If {@code maxmemory} or {@code maxmemory-clients} is set, a client is measured after each
 * executor loop iteration in which it got a reply. That misses a large request that is still
 * arriving, so all clients are also measured ten times a second. If neither directive is set, only
 * buffered memory is measured, once a second.
 *
 * <p>Owned by: executor thread.
 */
final class ClientEviction implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(ClientEviction.class);
  private static final Pattern CHOSEN_BY_CLIENT = Pattern.compile("(?<= name=| user=)\\S+");

  /** The minimum effective {@code maxmemory-clients}. A lower limit would evict every client. */
  private static final long LIMIT_BYTES_MIN = 128 * 1024;

  private static final long IN_FLIGHT_BYTES_MAX = 1024 * 1024;

  private static final long SECOND_MILLIS = 1_000;

  private final Config config;
  private final Clients clients;
  private final Statistics statistics;
  private final long machineBytes = MachineMemory.totalBytes();
  private BufferBudget budget = BufferBudget.of(machineBytes, 0);
  private long budgetMaxmemory;

  /**
   * The clients that got a reply in the last executor loop iteration. Their recorded memory usage
   * still includes request buffers that have since been released. {@link #recount} corrects that.
   */
  private final List<Client> replied = new ArrayList<>();

  private final Set<Loan> charged = new HashSet<>();
  private final CountedMemory sum = new CountedMemory();
  private long limitBytes = Long.MAX_VALUE;
  private long allCountedMillis;

  ClientEviction(Config config, Clients clients, Statistics statistics) {
    this.config = config;
    this.clients = clients;
    this.statistics = statistics;
  }

  /**
   * Client memory that counts toward {@code maxmemory}, as last measured; 0 if no memory limit is
   * set.
   */
  long countedBytes() {
    return sum.maxmemoryBytes();
  }

  /**
   * Measures a client's memory again. Returns whether the buffers of all clients together exceed
   * the backpressure threshold.
   */
  boolean isOverBudgetWith(Client client) {
    count(client);
    return sum.bufferedBytes() > budget().pauseBytes();
  }

  /**
   * Returns the limits on client buffers. They are recomputed as soon as {@code maxmemory} changes.
   * Waiting for the next timer tick would take too long, because each client could buffer 64 MB by
   * then.
   */
  private BufferBudget budget() {
    long maxmemory = config.memory.maxmemory.value();
    if (maxmemory != budgetMaxmemory) {
      budgetMaxmemory = maxmemory;
      budget = BufferBudget.of(machineBytes, maxmemory);
    }
    return budget;
  }

  /** The bytes currently buffered by all non-replica clients. */
  long bufferedBytesNow() {
    chargeOrphans();
    long bytes = 0;
    for (Client client : clients.all()) {
      bytes += client.isReplica() ? 0 : buffered(client, isReadingAhead(client));
    }
    return bytes;
  }

  /** The current memory usage of either the replicas or all other clients. */
  long bytesNow(boolean replicas) {
    chargeOrphans();
    long bytes = 0;
    for (Client client : clients.all()) {
      if (client.isReplica() == replicas) {
        bytes += ClientMemory.totalBytes(client);
      }
    }
    return bytes;
  }

  /**
   * Measures the clients that got a reply in this executor loop iteration, and enforces {@code
   * maxmemory-clients}.
   */
  void endOfRound() {
    if (!isCounting()) {
      return;
    }
    long limit = limitBytes();
    if (limit != limitBytes) {
      limitBytes = limit;
      countAll();
    }
    replied.clear();
    replied.addAll(clients.withOutput());
    countReplied();
    evict(limit);
  }

  /**
   * Updates the memory usage of the clients in {@link #replied}. The last measurement included
   * request buffers that have since been released, and could cause needless key eviction.
   *
   * @param running the client whose command is being executed, if any. Its current requests are not
   *     counted, up to {@link #IN_FLIGHT_BYTES_MAX}
   * @return the client memory that counts toward {@code maxmemory}
   */
  long recount(@Nullable Client running) {
    countReplied();
    replied.clear();
    if (running == null || running.batch() == null || running.replica() != null) {
      return sum.maxmemoryBytes();
    }
    boolean buffered = isReadingAhead(running);
    count(running, buffered);
    return sum.maxmemoryBytes()
        - (buffered ? 0 : Math.min(running.batch().heldBytes(), IN_FLIGHT_BYTES_MAX));
  }

  private void countReplied() {
    for (int i = 0; i < replied.size(); i++) {
      count(replied.get(i));
    }
  }

  @Override
  public void tick(long nowMillis) {
    if (!isCounting()) {
      replied.clear();
      if (nowMillis - allCountedMillis < SECOND_MILLIS && sum.maxmemoryBytes() == 0) {
        return;
      }
    }
    allCountedMillis = nowMillis;
    countAll();
    if (config.network.maxmemoryClients.value() == 0) {
      evictForBudget();
    } else {
      evict(limitBytes());
    }
  }

  /**
   * Assigns each value that only replies still hold to one reader. It is not divided among them,
   * because as the buffer of the largest client, one value of any size fits the budget.
   */
  private void chargeOrphans() {
    charged.clear();
    for (Client client : clients.all()) {
      if (!Clients.isDisconnecting(client)) {
        client.reply().borrowed().chargeOrphans(charged);
      }
    }
  }

  private void countAll() {
    chargeOrphans();
    for (Client client : clients.all()) {
      count(client);
    }
  }

  /** Removes a disconnected client from the totals. */
  void remove(Client client) {
    client.counted().retire(sum);
  }

  private boolean isCounting() {
    return config.network.maxmemoryClients.value() != 0 || config.memory.maxmemory.value() != 0;
  }

  private void count(Client client) {
    count(client, isReadingAhead(client));
  }

  private void count(Client client, boolean readingAhead) {
    if (Clients.isDisconnecting(client) || client.isReplica()) {
      remove(client);
      return;
    }
    long counted =
        isCounting()
            ? ClientMemory.stateBytes(client)
                + (readingAhead ? 0 : ClientMemory.requestBytes(client))
            : 0;
    client.counted().update(counted, buffered(client, readingAhead), sum);
  }

  private static boolean isReadingAhead(Client client) {
    Connection connection = client.connection();
    return connection != null && connection.isReadingAhead();
  }

  private static long buffered(Client client, boolean readingAhead) {
    return ClientMemory.outputBytes(client)
        + (readingAhead ? ClientMemory.requestBytes(client) : 0);
  }

  private long limitBytes() {
    long limit = config.network.maxmemoryClients.bytesOf(config.memory.maxmemory.value());
    return limit == 0 ? Long.MAX_VALUE : Math.max(limit, LIMIT_BYTES_MIN);
  }

  private void evict(long limit) {
    if (sum.totalBytes() >= limit) {
      evictLargest(
          client -> client.counted().totalBytes(),
          _ -> sum.totalBytes() >= limit,
          client -> LOG.info("Evicting client: {}", describe(client)));
    }
  }

  /**
   * Closes the client with the largest buffers if all other clients together exceed the {@link
   * BufferBudget}, and repeats until they fit. The largest client is left out of the sum, because
   * the per-client limits may allow one client more than the whole budget.
   */
  private void evictForBudget() {
    long closeBytes = budget().closeBytes();
    if (sum.bufferedBytes() > closeBytes) {
      evictLargest(
          client -> client.counted().bufferedBytes(),
          largestBytes -> sum.bufferedBytes() - largestBytes > closeBytes,
          client ->
              LOG.warn(
                  "Evicting client, because the unread replies and waiting requests of all clients"
                      + " exceed {} bytes (maxmemory-clients sets another limit): {}",
                  closeBytes,
                  describe(client)));
    }
  }

  /** Closes clients while {@code isOver}, which is given the size of the largest one. */
  private void evictLargest(
      ToLongFunction<Client> bytes, LongPredicate isOver, Consumer<Client> log) {
    boolean leavesOrphans = false;
    long largestLeft = 0;
    for (Client client : largestFirst(bytes)) {
      if (!isOver.test(bytes.applyAsLong(client))) {
        largestLeft = bytes.applyAsLong(client);
        break;
      }
      log.accept(client);
      leavesOrphans |= close(client);
    }
    // Closing a reader frees no value that others read too, so the next one is charged at once.
    for (Client client : leavesOrphans ? largestFirst(_ -> 1) : List.<Client>of()) {
      BorrowedValues borrowed = client.reply().borrowed();
      if (borrowed.sharedBytes() > 0 && !Clients.isDisconnecting(client)) {
        boolean _ = borrowed.yieldCharges(charged);
        borrowed.chargeOrphans(charged);
        count(client);
        long own = bytes.applyAsLong(client);
        if (own >= largestLeft / 2 && isOver.test(Math.max(own, largestLeft))) {
          log.accept(client);
          boolean _ = close(client);
        }
      }
    }
  }

  private List<Client> largestFirst(ToLongFunction<Client> bytes) {
    List<Client> candidates = new ArrayList<>();
    for (Client client : clients.all()) {
      if (client.connection() != null
          && bytes.applyAsLong(client) > 0
          && !client.options().isNoEvict()) {
        candidates.add(client);
      }
    }
    candidates.sort(Comparator.comparingLong(bytes).reversed());
    return candidates;
  }

  private String describe(Client client) {
    String description =
        ClientDescription.line(
            client, client.lastInteractionMillis(), config.server.redisVersion.value());
    return CHOSEN_BY_CLIENT.matcher(description).replaceAll(ClientEviction::forLog);
  }

  /** Returns whether the client was charged for a value that only replies hold. */
  private boolean close(Client client) {
    boolean wasCharged = client.reply().borrowed().yieldCharges(charged);
    statistics.clientEvicted();
    Connection connection = Objects.requireNonNull(client.connection());
    remove(client);
    client.closeAfterReply();
    client.reply().drop();
    connection.close();
    return wasCharged;
  }

  private static String forLog(MatchResult name) {
    return Matcher.quoteReplacement(UserData.forLog(name.group()));
  }
}
