package dev.millrace.engine.admin.info;

/** Memory usage in bytes, for INFO and MEMORY STATS. Called on the executor thread. */
public interface MemoryStatus {
  /** Off-heap memory of keys, values and their tables. */
  long datasetBytes();

  /**
   * Memory that the allocator has handed out, which is part of {@link #reservedBytes}. It holds the
   * dataset and some client state, such as the names of watched keys.
   */
  default long allocatedBytes() {
    return datasetBytes();
  }

  /** Memory that the allocator has mapped from the system. */
  long reservedBytes();

  /** Memory set aside for the replication backlog. */
  long streamBytes();

  /** Memory of client connections and their buffers, excluding replicas. */
  long clientBytes();

  /** The part of {@link #clientBytes} that {@code maxmemory} does not count. */
  default long clientBufferBytes() {
    return 0;
  }

  /** Memory of the replicas' connections. */
  default long replicaBytes() {
    return 0;
  }

  /** Used Java heap. */
  long heapBytes();

  /** The memory of the machine, or of the container. */
  long machineBytes();

  /** The current resident set size (RSS) of the process. */
  long residentBytes();

  /** Number of entries that are deleted and not freed yet. */
  long lazyFreePending();

  /** Memory of scripts and functions. */
  default ScriptMemory scripts() {
    return ScriptMemory.NONE;
  }

  /** Gives free memory back to the system (MEMORY PURGE). */
  void purge();
}
