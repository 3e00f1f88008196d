package dev.millrace.aof.ledger;

import java.util.List;

/** A no-op ledger for an AOF that is never recovered. */
public final class NoLedger implements Ledger {
  @Override
  public List<LedgerRecord> records() {
    return List.of();
  }

  @Override
  public void append(LedgerRecord record) {}

  @Override
  public void sync() {}

  @Override
  public void syncUnlessDiskFull() {}

  @Override
  public void close() {}
}
