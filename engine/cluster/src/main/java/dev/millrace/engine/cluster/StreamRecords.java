package dev.millrace.engine.cluster;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.cluster.migration.Copies;
import dev.millrace.engine.cluster.state.RecordStore;
import dev.millrace.engine.command.SlotRecordPing;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.BitSet;

/**
 * Keeps the shard's slot record in the real replication stream ({@link SlotRecordPing}).
 *
 * <p>Owned by: executor thread.
 */
final class StreamRecords implements RecordStore {
  /**
   * A leader's stream begins with SELECT, and a follower may have received no more of it. This
   * allows for two such leaders. One that has held a lease has also sent a GETACK, which is too
   * long.
   */
  private static final int SELECTS_BYTES = 2 * "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n".length();

  private final PluginContext server;
  private final Copies copies;

  StreamRecords(PluginContext server, Copies copies) {
    this.server = server;
    this.copies = copies;
  }

  @Override
  public String latest() {
    return server.keyspace().shardState().slotRecord();
  }

  @Override
  public String replicationId() {
    return server.replication().history().id().toString();
  }

  @Override
  public boolean endsUnder(String replicationId) {
    ReplicationId id = ReplicationId.tryParse(replicationId);
    long offset = Math.max(0, server.replication().offset() - SELECTS_BYTES);
    return id != null && server.replication().history().covers(id, offset);
  }

  @Override
  public boolean endsUnderSentKeys() {
    return endsUnder(server.keyspace().shardState().sentKeys().split(" ", 2)[0]);
  }

  @Override
  public boolean isWritable() {
    return !server.clients().pauses().holdsWrites();
  }

  @Override
  public void append(String record, Runnable committed) {
    ReplicaLinks replication = server.replication();
    replication.pingNow(SlotRecordPing.argument(record));
    server.keyspace().shardState(server.keyspace().shardState().withSlotRecord(record));
    replication
        .commit()
        .whenCommitted(
            replication.offset(),
            isCommitted -> {
              if (isCommitted) {
                committed.run();
              }
            });
  }

  @Override
  public void loadCopies(BitSet owned) {
    copies.loadMarkers();
    copies.keepOwned(owned);
  }

  @Override
  public void keepCopies(BitSet slots) {
    copies.unmark(slots);
  }
}
