package dev.millrace.engine.following.link;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.StreamPosition;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.replication.absent.ReplicaList;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Queries a master's replication offset over a given connection. Uses {@code REPLCONF position},
 * and falls back to {@code INFO replication} if that is not supported.
 *
 * <p>Owned by: the thread that reads the connection.
 */
public final class PositionQuery {
  private enum Dialect {
    REPLCONF,
    INFO
  }

  /** Whether the master sends its {@link ReplicaList}. */
  private enum Listing {
    NOT_OFFERED,
    OFFERED,
    /** It is not asked again, because each refusal shows in its error statistics and ACL log. */
    REFUSED
  }

  private final MasterConnection master;
  private final Environment environment;
  private Dialect dialect = Dialect.REPLCONF;
  private Listing listing = Listing.NOT_OFFERED;

  public PositionQuery(MasterConnection master, Environment environment) {
    this.master = master;
    this.environment = environment;
  }

  /**
   * Queries the master's offset; returns null if the master rejects both REPLCONF and INFO.
   *
   * @param ownOffset this replica's offset; a Millrace master also reports how long ago it was at
   *     that offset
   */
  public DataAge.@Nullable Sample sample(long ownOffset) throws IOException {
    long askedNanos = environment.nanoTime();
    StreamPosition position = null;
    if (dialect == Dialect.REPLCONF) {
      String reply = ask(master, ownOffset);
      position = StreamPosition.parse(reply);
      if (listing == Listing.NOT_OFFERED
          && position != null
          && List.of(reply.split(" ", -1)).contains(ReplicaList.OPTION)) {
        listing = Listing.OFFERED;
      }
    }
    if (position == null) {
      dialect = Dialect.INFO;
      position = of(master.requestInfo("replication"));
    }
    return position == null ? null : new DataAge.Sample(position, ownOffset, askedNanos);
  }

  /**
   * Asks for the master's other replicas, after a {@link #sample}. Returns null if it sends no
   * list.
   *
   * @param ownList this replica's {@link ReplicaList}
   */
  @Nullable String otherReplicas(String ownList) throws IOException {
    if (listing != Listing.OFFERED) {
      return null;
    }
    String list =
        master.requestText(ReplicaList.BYTES_MAX, "REPLCONF", ReplicaList.OPTION, ownList);
    listing = list == null ? Listing.REFUSED : listing;
    return list;
  }

  /** Whether the master answered {@code REPLCONF position}, which only Millrace supports. */
  public boolean isAnsweredByMillrace() {
    return dialect == Dialect.REPLCONF;
  }

  /** Asks only whether the master is Millrace. */
  public static boolean isMillrace(MasterConnection master) throws IOException {
    return StreamPosition.parse(ask(master, 0)) != null;
  }

  private static String ask(MasterConnection master, long ownOffset) throws IOException {
    return master.request("REPLCONF", "position", Long.toString(ownOffset));
  }

  /**
   * Extracts the replication ID and offset from INFO fields. If the queried server is itself a
   * replica, we cannot tell how far it lags, so the result has an unknown age.
   */
  static @Nullable StreamPosition of(Map<String, String> info) {
    ReplicationId id = ReplicationId.tryParse(info.getOrDefault("master_replid", ""));
    long end = MasterHistory.number(info, "master_repl_offset");
    if (id == null || end < 0) {
      return null;
    }
    long ageMillis = "master".equals(info.get("role")) ? 0 : DataAge.UNKNOWN;
    return new StreamPosition(id, end, ageMillis, DataAge.UNKNOWN);
  }
}
