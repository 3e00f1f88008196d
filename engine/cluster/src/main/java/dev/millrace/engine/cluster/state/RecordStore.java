package dev.millrace.engine.cluster.state;

import java.util.BitSet;

/** The replication stream of a node with voters, as the place of its {@link SlotRecord}. */
public interface RecordStore {
  /** The last record in this node's stream; empty if there is none. */
  String latest();

  /** The replication ID under which this node appends. */
  String replicationId();

  /** Whether no command that this node has was written under a later replication ID. */
  boolean endsUnder(String replicationId);

  /**
   * Whether the stream ends under the leader that has listed the sent keys last. That leader has
   * written the latest record, or has adopted it and served nothing yet.
   */
  boolean endsUnderSentKeys();

  /** Whether the stream may grow. It may not while the server shuts down. */
  boolean isWritable();

  /**
   * Appends a record. Call between commands, while {@link #isWritable}.
   *
   * @param committed runs once the record is committed; never if this node stops leading first
   */
  void append(String record, Runnable committed);

  /**
   * Reads the dataset's marks on copied keys, and removes those in the slots that this node owns.
   */
  void loadCopies(BitSet owned);

  /** Makes the keys that an import has copied into these slots the shard's own. */
  void keepCopies(BitSet slots);
}
