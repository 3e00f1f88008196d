package dev.millrace.engine.keyspace;

/**
 * What a cluster shard with voters has last written to the replication stream about itself, up to a
 * dataset's offset. Only the cluster plugin interprets the texts, which are empty at first.
 *
 * @param slotRecord the slots that the shard owns and moves
 * @param sentKeys the keys of which MIGRATE may have left a copy on another shard
 */
public record ShardState(String slotRecord, String sentKeys) {
  public static final ShardState NONE = new ShardState("", "");

  public ShardState withSlotRecord(String text) {
    return new ShardState(text, sentKeys);
  }

  public ShardState withSentKeys(String text) {
    return new ShardState(slotRecord, text);
  }
}
