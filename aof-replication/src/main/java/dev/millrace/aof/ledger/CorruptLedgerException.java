package dev.millrace.aof.ledger;

import java.io.IOException;
import java.nio.file.Path;

/**
 * The ledger has lost a record in a way that no crash explains. That record may have changed the
 * replication IDs or voided checksums, so the others must not be used either (law L5).
 */
public final class CorruptLedgerException extends IOException {
  private static final long serialVersionUID = 1;

  CorruptLedgerException(Path file, int position) {
    super(file + " has a corrupt record at byte " + position);
  }
}
