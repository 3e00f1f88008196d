package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Labels the writes of a slot migration in the replication stream, to distinguish them from client
 * writes. The label is the argument of a PING at the start of a transaction:
 *
 * <pre>
 *   MULTI
 *   PING "millrace:migration in"      or "out"; " transaction" is appended for a transaction
 *   the writes
 *   EXEC
 * </pre>
 *
 * <p>Every replica ignores the PING. MULTI/EXEC ensures that a crash, a failover or a segment
 * boundary cannot separate the label from its writes. EXEC also ends the label's scope, so that it
 * does not apply to later client writes.
 */
public enum MigrationLabel {
  /** The label for writes that import keys from another shard during a slot migration. */
  IN("in"),
  /** Labels writes that delete local keys because another shard now stores them. */
  OUT("out");

  private static final List<MigrationLabel> ALL = List.of(values());

  private final String word;

  @SuppressWarnings("ImmutableEnumChecker") // The array is never modified.
  private final byte[] plain;

  @SuppressWarnings("ImmutableEnumChecker") // The array is never modified.
  private final byte[] transaction;

  MigrationLabel(String word) {
    this.word = word;
    plain = argument(false).getBytes(StandardCharsets.US_ASCII);
    transaction = argument(true).getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns "in" or "out": the direction of the migration, as shown in the change stream. */
  public String word() {
    return word;
  }

  /** Returns the label's text, which is written to the replication stream as a PING argument. */
  public String argument(boolean forTransaction) {
    return "millrace:migration " + word + (forTransaction ? " transaction" : "");
  }

  /** The label that a PING carries, or null. */
  public static @Nullable MigrationLabel of(Request ping) {
    for (int i = 0; ping.argc() == 2 && i < ALL.size(); i++) {
      MigrationLabel label = ALL.get(i);
      if (ping.is(1, label.plain) || label.isTransaction(ping)) {
        return label;
      }
    }
    return null;
  }

  /**
   * A slot migration wraps its writes in MULTI/EXEC blocks, and labels each block with a PING.
   * Returns true if this PING labels a real transaction, and false if it labels a batch of
   * independent commands.
   */
  public boolean isTransaction(Request ping) {
    return ping.is(1, transaction);
  }
}
