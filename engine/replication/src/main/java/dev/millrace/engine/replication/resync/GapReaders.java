package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.retention.Claim;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.replication.attached.Keepalive;
import dev.millrace.engine.replication.attached.Replica;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a PSYNC wait for a part of the stream that this replica is about to fetch from its master.
 * Meanwhile the connection gets keepalives, and the AOF is retained for it.
 *
 * <p>Owned by: executor thread.
 */
public final class GapReaders {
  private static final Logger LOG = LoggerFactory.getLogger(GapReaders.class);

  private record Reader(long offset, Keepalive keepalive, Runnable answer) {}

  private final CurrentAof aof;
  private final ReplicationStream stream;
  private final Map<Replica, Reader> waiting = new LinkedHashMap<>();
  private BooleanSupplier isFetchExpected = () -> false;
  private BooleanSupplier isLinkUp = () -> false;

  GapReaders(CurrentAof aof, ReplicationStream stream) {
    this.aof = aof;
    this.stream = stream;
  }

  /**
   * Connects this to the replica's side. Only during startup.
   *
   * @param isExpected whether the gaps of the AOF are being closed
   * @param hasMaster whether the link to the master is up
   */
  public void closedWhile(BooleanSupplier isExpected, BooleanSupplier hasMaster) {
    isFetchExpected = isExpected;
    isLinkUp = hasMaster;
  }

  /** The offset from which the AOF will soon be held; {@link Long#MAX_VALUE} if none is due. */
  long expectedFrom() {
    SegmentedLog log = aof.current();
    return log != null
            && stream.isFollowing()
            && log.oldestOffset() < log.retention().firstOffset()
            && isFetchExpected.getAsBoolean()
        ? log.oldestOffset()
        : Long.MAX_VALUE;
  }

  /** Whether the AOF cannot serve this offset yet, but is expected to. Its reader should wait. */
  public boolean isAwaited(long offset) {
    return offset >= expectedFrom() && offset < aof.require().retention().firstOffset();
  }

  /** Runs {@code answer} once the offset is not {@link #isAwaited}, unless the connection ends. */
  void await(Replica replica, Connection connection, long offset, Runnable answer) {

    LOG.info(
        "{} waits for offset {}, which this server is fetching from its master",
        replica.name(),
        offset);
    Keepalive keepalive = new Keepalive(connection);
    keepalive.start();
    waiting.put(replica, new Reader(offset, keepalive, answer));
  }

  boolean isWaiting(Replica replica) {
    return waiting.containsKey(replica);
  }

  List<Claim> claims() {
    return waiting.values().stream().map(reader -> Claim.connectedAt(reader.offset)).toList();
  }

  /** Answers the requests whose wait is over. */
  void answerDue() {
    for (Replica replica : List.copyOf(waiting.keySet())) {
      Reader reader = waiting.get(replica);
      if (reader != null && !isAwaited(reader.offset)) {
        waiting.remove(replica);
        if (stream.isFollowing() && !isLinkUp.getAsBoolean()) {
          // Its next PSYNC is told to try again, instead of getting a full sync now.
          ReplicaLinks.close(replica);
        } else {
          reader.answer.run();
        }
      }
    }
  }

  /** Called once a second. */
  void sendKeepalives() {
    waiting.values().forEach(reader -> reader.keepalive.send());
  }

  void disconnected(Replica replica) {
    waiting.remove(replica);
  }

  void closeAll() {
    List<Replica> all = List.copyOf(waiting.keySet());
    waiting.clear();
    all.forEach(ReplicaLinks::close);
  }
}
