package dev.millrace.engine.limits;

import dev.millrace.engine.admin.info.MemoryStatus;
import dev.millrace.engine.admin.info.ScriptMemory;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ScriptFootprint;
import dev.millrace.engine.net.ProcessMemory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The memory statistics reported by INFO and MEMORY.
 *
 * <p>Owned by: executor thread.
 */
final class MemoryFacts implements MemoryStatus {

  /** How long a reading of the RSS is reused, as in Redis. Each reading opens a file in /proc. */
  private static final long RESIDENT_SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ProcessMemory process;
  private final Dataset dataset;
  private final Loading loading;
  private final ClientEviction clients;
  private final ScriptFootprint scripts;
  private final LongSupplier streamBytes;
  private long residentBytes;
  private long residentSampledNanos;

  /**
   * Creates the statistics view.
   *
   * @param streamBytes the memory reserved for the backlog
   */
  MemoryFacts(
      ProcessMemory process,
      Dataset dataset,
      Loading loading,
      ClientEviction clients,
      ScriptFootprint scripts,
      LongSupplier streamBytes) {
    this.process = process;
    this.dataset = dataset;
    this.loading = loading;
    this.clients = clients;
    this.scripts = scripts;
    this.streamBytes = streamBytes;
  }

  @Override
  public long datasetBytes() {
    return dataset.keyspace.usedBytes() + loading.memoryBytes();
  }

  @Override
  public long allocatedBytes() {
    return datasetBytes() + dataset.clientMemory.usedBytes();
  }

  @Override
  public long reservedBytes() {
    return dataset.memory.reservedBytes()
        + loading.memoryBytes()
        + dataset.clientMemory.reservedBytes();
  }

  @Override
  public long streamBytes() {
    return streamBytes.getAsLong();
  }

  @Override
  public long clientBytes() {
    return clients.bytesNow(false) + dataset.migratingBytes.get();
  }

  @Override
  public long clientBufferBytes() {
    return clients.bufferedBytesNow() + dataset.migratingBytes.get();
  }

  @Override
  public long replicaBytes() {
    return clients.bytesNow(true);
  }

  @Override
  public long residentBytes() {
    long now = dataset.keyspace.clock().nanos();
    if (residentBytes == 0 || now - residentSampledNanos >= RESIDENT_SAMPLE_NANOS) {
      residentBytes = process.residentBytes().orElseGet(this::reservedBytes);
      residentSampledNanos = now;
    }
    return residentBytes;
  }

  @Override
  public long heapBytes() {
    return process.heapUsedBytes();
  }

  @Override
  public long machineBytes() {
    return process.machineBytes();
  }

  @Override
  public long lazyFreePending() {
    return dataset.keyspace.lazyFree().pendingObjects();
  }

  @Override
  public ScriptMemory scripts() {
    return scripts.current();
  }

  @Override
  public void purge() {
    dataset.memory.trim();
    residentBytes = 0;
  }
}
