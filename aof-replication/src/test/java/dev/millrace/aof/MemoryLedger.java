package dev.millrace.aof;

import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerCodec;
import dev.millrace.aof.ledger.LedgerRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** An in-memory ledger. A power cut keeps the fsynced records and a random prefix of the rest. */
public class MemoryLedger implements Ledger {
  private final List<LedgerRecord> before;
  private final List<LedgerRecord> all;
  private int synced;
  private boolean invalidated;
  public boolean full;

  public MemoryLedger(List<LedgerRecord> before) {
    this.before = List.copyOf(before);
    this.all = new ArrayList<>(before);
    this.synced = all.size();
  }

  /** A source that returns this ledger, or an empty one if a fresh ledger is requested. */
  Source source() {
    return fresh -> fresh ? new MemoryLedger(List.of()) : this;
  }

  static Source unreadable() {
    return fresh ->
        fresh
            ? new MemoryLedger(List.of())
            : new MemoryLedger(List.of()) {
              @Override
              public List<LedgerRecord> records() throws IOException {
                throw new IOException("unreadable");
              }
            };
  }

  public List<LedgerRecord> all() {
    return List.copyOf(all);
  }

  public MemoryLedger reopened() {
    return new MemoryLedger(invalidated ? List.of() : all);
  }

  public MemoryLedger afterPowerCut(RandomGenerator random) {
    return new MemoryLedger(
        invalidated ? List.of() : all.subList(0, random.nextInt(synced, all.size() + 1)));
  }

  @Override
  public List<LedgerRecord> records() throws IOException {
    return before;
  }

  @Override
  public void append(LedgerRecord record) {
    // Encode and decode each record, so that every test also exercises the codec.
    LedgerRecord read = LedgerCodec.decode(java.nio.ByteBuffer.wrap(LedgerCodec.encode(record)));
    if (!record.equals(read)) {
      throw new AssertionError(record + " was read back as " + read);
    }
    all.add(record);
  }

  @Override
  public void sync() {
    invalidated = full;
    syncUnlessDiskFull();
  }

  @Override
  public void syncUnlessDiskFull() {
    if (!full) {
      synced = all.size();
    }
  }

  @Override
  public void close() {}
}
