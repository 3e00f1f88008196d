package dev.millrace.engine.following.link;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.StreamPosition;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Asks a master on one connection where its stream ends: by {@code REPLCONF position}, or by {@code
 * INFO replication} if it does not know that.
 *
 * <p>Owned by: the thread that reads the connection.
 */
public final class PositionQuery {
  private enum Dialect {
    REPLCONF,
    INFO
  }

  private final MasterConnection master;
  private final Environment environment;
  private Dialect dialect = Dialect.REPLCONF;

  public PositionQuery(MasterConnection master, Environment environment) {
    this.master = master;
    this.environment = environment;
  }

  /**
   * Asks; null if the master refuses both commands.
   *
   * @param ownOffset a Millrace master also says how long ago its stream ended there
   */
  public DataAge.@Nullable Sample ask(long ownOffset) throws IOException {
    long askedNanos = environment.nanoTime();
    StreamPosition position = null;
    if (dialect == Dialect.REPLCONF) {
      position = StreamPosition.parse(master.ask("REPLCONF", "position", Long.toString(ownOffset)));
    }
    if (position == null) {
      dialect = Dialect.INFO;
      position = of(master.askForInfo());
    }
    return position == null ? null : new DataAge.Sample(position, ownOffset, askedNanos);
  }

  /** Whether the last reply came from a Millrace that knows {@code REPLCONF position}. */
  public boolean isAnsweredByMillrace() {
    return dialect == Dialect.REPLCONF;
  }

  /** The position in the fields of INFO. A replica's offset says nothing about its own age. */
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
