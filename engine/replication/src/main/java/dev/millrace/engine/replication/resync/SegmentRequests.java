package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.fetch.SegmentExport;
import dev.millrace.aof.fetch.SegmentOffer;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.transfer.SegmentProtocol;
import dev.millrace.aof.transfer.SegmentTransfer;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.replication.attached.ReplicaFeeds;
import dev.millrace.engine.replication.attached.ReplicationOptions;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the requests of the {@link SegmentProtocol} . The client is blocked while a {@link
 * SegmentTransfer} has its socket, and never counts as a replica.
 *
 * <p>Owned by: executor thread.
 */
public final class SegmentRequests {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentRequests.class);

  private final ReplicaFeeds feeds;
  private final Supplier<ReplicationHistory> history;
  private final Clients clients;
  private final ReplicationOptions settings;
  private final Executor executor;
  private final Set<Connection> receiving = new LinkedHashSet<>();

  SegmentRequests(
      ReplicaFeeds feeds,
      Supplier<ReplicationHistory> history,
      Clients clients,
      ReplicationOptions settings,
      Executor executor) {
    this.settings = settings;
    this.feeds = feeds;
    this.history = history;
    this.clients = clients;
    this.executor = executor;
  }

  /** Replies with the segment that leads up to {@code end}. */
  public void describe(Call call, long end) {
    SegmentedLog log = feeds.aof().current();
    SegmentOffer offer = log == null ? null : log.offerBefore(end);
    call.reply().simple(offer == null ? SegmentProtocol.NONE : SegmentProtocol.text(offer));
  }

  /** Sends that segment, if the history up to {@code end} is the one of this ID (law L5). */
  public void send(Call call, @Nullable ReplicationId id, long end) {
    long timesUpTo = call.argc() > 4 ? call.longArgument(4) : end - 1;
    long from = call.argc() > 5 ? call.longArgument(5) : 0;
    long heldBytes = call.argc() > 6 ? call.longArgument(6) : 0;
    LinkCompression compression =
        call.argc() > 7
                && call.text(7).equalsIgnoreCase(SegmentProtocol.ZSTD)
                && settings.compressesFor(true)
            ? new LinkCompression(LinkCompression.BaseFormat.FRAMES, feeds.counters())
            : null;
    Connection connection = idleConnection(call);
    SegmentedLog log = feeds.aof().current();
    long sharedEnd = id == null ? -1 : history.get().validUpTo(id);
    SegmentExport export =
        log != null && end <= sharedEnd && !feeds.aof().state().isTerminal()
            ? log.openExport(from, end)
            : null;
    if (log == null || export == null) {
      call.reply().simple(SegmentProtocol.NONE);
      return;
    }
    Fetcher fetcher = newFetcher(call, connection, log);
    long lastTime = Math.min(timesUpTo, sharedEnd);
    start(
        connection,
        new SegmentTransfer(
                fetcher, log, export, lastTime, compression, feeds.threads(), feeds.counters())
            .after(heldBytes));
  }

  private static Connection idleConnection(Call call) {
    Client client = call.client();
    Connection connection = client.connection();
    if (connection == null || client.isReplica() || client.reply().bytesPending() > 0) {
      throw new CommandError("ERR SYNC and PSYNC are invalid with pending output");
    }
    return connection;
  }

  private Fetcher newFetcher(Call call, Connection connection, SegmentedLog log) {
    Waiting waiting = Waiting.begin(clients, call);
    return new Fetcher(
        connection, log, failure -> executor.execute(() -> ended(connection, waiting, failure)));
  }

  private void start(Connection connection, SegmentTransfer transfer) {
    receiving.add(connection);
    var _ = connection.takeSocket().whenComplete((taken, _) -> transfer.start(taken));
  }

  private record Fetcher(Connection connection, SegmentedLog log, Consumer<@Nullable String> onEnd)
      implements SegmentTransfer.Receiver {
    @Override
    public List<TimeMark> times(long fromOffset, int marksMax) throws IOException {
      return new WriteTimesFile(log.directory()).read(fromOffset, marksMax);
    }

    @Override
    public void ended(@Nullable String failure) {
      onEnd.accept(failure);
    }

    @Override
    public boolean hasPriority() {
      return false;
    }

    @Override
    public long bytesReceived() {
      return connection.bytesRead();
    }

    @Override
    public boolean isClosed() {
      return !connection.isOpen() || connection.isClosing();
    }
  }

  private void ended(Connection connection, Waiting waiting, @Nullable String failure) {
    receiving.remove(connection);
    if (failure == null) {
      waiting.end(client -> client.reply().ok());
    } else if (!waiting.isOver()) {
      if (connection.isOpen() && !connection.isClosing()) {
        LOG.info(
            "A fetch of older AOF segments by {} has ended early: {}",
            connection.remoteAddress(),
            failure);
      }
      connection.close();
    }
  }

  /** Ends the transfers, which pin the AOF. */
  void closeAll() {
    List.copyOf(receiving).forEach(Connection::close);
  }
}
