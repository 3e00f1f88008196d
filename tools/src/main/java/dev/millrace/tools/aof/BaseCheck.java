package dev.millrace.tools.aof;

import dev.millrace.aof.check.LogInspector.Finding;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.aof.zstd.UndecodableException;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.engine.value.ValueFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Verifies a base snapshot against the length and checksum in the ledger. If the ledger has no
 * record, parses the RDB and checks its trailing checksum instead.
 */
public final class BaseCheck {
  private static final int PIECE_BYTES = 1 << 20;
  private static final int DATABASES_MAX = Integer.MAX_VALUE;

  private BaseCheck() {}

  /** The problem found in the base; empty if it is intact. */
  public static Optional<Finding> of(BaseInfo base, List<LedgerRecord> records) throws IOException {
    LedgerRecord.BaseAdopted recorded = LedgerState.of(records).base(base.offset());
    try (FileChannel file = FileChannel.open(base.path(), StandardOpenOption.READ)) {
      if (recorded == null) {
        return checkAsRdb(base, file);
      }
      if (recorded.bytes() != file.size()) {
        return Optional.of(
            corrupt(base, "size is " + file.size() + " bytes, expected " + recorded.bytes()));
      }
      if (crc32c(file) != recorded.crc32c()) {
        return Optional.of(corrupt(base, "checksum mismatch"));
      }
      return Optional.empty();
    }
  }

  private static Optional<Finding> checkAsRdb(BaseInfo base, FileChannel file) throws IOException {
    try (RdbReader reader = new RdbReader(file, DATABASES_MAX, true);
        TrialLoad values = new TrialLoad()) {
      reader.read(values);
      return Optional.empty();
    } catch (RdbFormatException | UndecodableException | ValueFormatException e) {
      return Optional.of(corrupt(base, String.valueOf(e.getMessage())));
    }
  }

  private static int crc32c(FileChannel file) throws IOException {
    CRC32C crc = new CRC32C();
    ByteBuffer piece = ByteBuffer.allocateDirect(PIECE_BYTES);
    while (file.read(piece) >= 0) {
      crc.update(piece.flip());
      piece.clear();
    }
    return (int) crc.getValue();
  }

  private static Finding corrupt(BaseInfo base, String problem) {
    return new Finding(String.valueOf(base.path().getFileName()), base.offset(), problem, false);
  }
}
