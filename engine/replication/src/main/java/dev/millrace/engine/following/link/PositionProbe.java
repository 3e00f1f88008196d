package dev.millrace.engine.following.link;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.replication.absent.ReplicaList;
import dev.millrace.engine.replication.role.LinkStatus;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the master's replication offset once a second, to measure lag, and its list of replicas.
 * The probe uses a separate connection, because on the master link a reply would queue behind the
 * replication stream.
 *
 * <p>Owned by: its own thread. Any thread may call {@link #received} and {@link #close}.
 */
public final class PositionProbe implements AutoCloseable {
  public static final long PERIOD_MILLIS = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(PositionProbe.class);
  private static final int TIMEOUT_SECONDS = 5;

  /** Data that arrives this soon after a sample may have been sent before the master was lost. */
  private static final long IN_FLIGHT_NANOS = TimeUnit.MILLISECONDS.toNanos(2 * PERIOD_MILLIS);

  /**
   * How many queries in a row may fail before the listener is notified. A single failure is normal,
   * because a Sentinel closes all client connections when it reconfigures a server.
   */
  private static final int FAILURES_TOLERATED = 1;

  /**
   * How long to wait before asking again if the master rejects the query for its offset. The wait
   * is long, because each rejection shows up in the master's error statistics and ACL log.
   */
  private static final long REFUSED_PAUSE_MILLIS = 30_000;

  /** Receives the probe's results, on the probe's thread. */
  public interface Listener {
    void sampled(DataAge.Sample sample);

    /** This replica's own {@link ReplicaList}. */
    String ownList();

    /**
     * Follows each sample, and a refusal to give one.
     *
     * @param list the master's {@link ReplicaList}; null if it sends none
     */
    void listed(@Nullable String list, String masterHost);

    /** Called when the master seems to be alive, but the queries for its offset keep failing. */
    void failed(String cause);

    /** Called when a query has failed, and nothing shows that the master is within reach. */
    void unreachable();
  }

  private final Environment environment;
  private final ReplicaOf master;
  private final MasterLinkSettings settings;
  private final LinkStatus link;
  private final Listener listener;
  private final Wakeup closing;
  private volatile boolean closed;
  private volatile long receivedOffset;
  private volatile @Nullable MasterConnection connection;
  private int failuresInARow;

  /** Data that arrives on the link after this time shows that only the probe is failing. */
  private long doubtedNanos;

  /** Creates a probe for the master of {@code link}. Call {@link #start} to begin polling. */
  public PositionProbe(
      ReplicaOf master, MasterLinkSettings settings, LinkStatus link, Listener listener) {
    this.environment = settings.machine().environment();
    this.master = master;
    this.settings = settings;
    this.link = link;
    this.listener = listener;
    this.closing = new Wakeup(environment);
  }

  public void start() {
    environment.newThread("master-probe", this::run).start();
  }

  /** Records the replication offset that this replica has received, for use in the next query. */
  public void received(long offset) {
    receivedOffset = offset;
  }

  private void run() {
    doubtedNanos = environment.nanoTime() + IN_FLIGHT_NANOS;
    try {
      while (!closed) {
        boolean _ = closing.await(probeUntilFailure());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Connects and polls until a query fails. Returns the delay in milliseconds before reconnecting.
   */
  private long probeUntilFailure() throws InterruptedException {

    connection = null;
    try (MasterConnection conn = connect()) {
      connection = conn;
      conn.authenticate(settings.user(), settings.password());
      PositionQuery query = new PositionQuery(conn, environment);
      while (!closed) {
        DataAge.Sample sample = query.sample(receivedOffset);
        if (sample == null) {
          return refused(conn);
        }
        failuresInARow = 0;
        doubtedNanos = environment.nanoTime() + IN_FLIGHT_NANOS;
        listener.sampled(sample);
        listener.listed(query.otherReplicas(listener.ownList()), conn.remoteHost());
        boolean _ = closing.await(PERIOD_MILLIS);
      }
    } catch (IOException | RuntimeException e) {
      failed(e.toString());
    }
    return PERIOD_MILLIS;
  }

  private long refused(MasterConnection conn) {
    String reply = conn.lastError();
    if (reply.startsWith("-NOPERM") || reply.startsWith("-ERR unknown command")) {
      listener.failed("it replied to INFO with " + reply);
      listener.listed(null, conn.remoteHost());
      return REFUSED_PAUSE_MILLIS;
    }
    if (!reply.startsWith("-BUSY")) {
      failed("it replied to INFO with " + reply);
    }
    return PERIOD_MILLIS;
  }

  /**
   * A reported failure makes the age unknown, so it needs proof that the master is within reach.
   * Without that proof the age must keep growing, whatever the error was.
   */
  private void failed(String cause) {
    if (closed || ++failuresInARow <= FAILURES_TOLERATED) {
      return;
    }
    MasterConnection last = connection;
    if ((last != null && last.hasReplied()) || link.lastReceivedNanos() - doubtedNanos > 0) {
      doubtedNanos = environment.nanoTime();
      listener.failed(cause);
    } else {
      listener.unreachable();
    }
  }

  private MasterConnection connect() throws IOException {
    return new MasterConnection(
        settings.machine(),
        master,
        settings.sourceAddress(),
        () -> TIMEOUT_SECONDS,
        settings.layer(),
        new ReplicationCounters());
  }

  /**
   * Stops the probe without waiting for its thread. The listener may still be called once after
   * this method returns.
   */
  @Override
  public void close() {
    closed = true;
    closing.signal();
    MasterConnection conn = connection;
    if (conn != null) {
      try {
        conn.close();
      } catch (IOException e) {
        LOG.debug("Closing the second connection to the master: {}", e.toString());
      }
    }
  }
}
