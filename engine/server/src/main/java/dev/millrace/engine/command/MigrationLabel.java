package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Labels the writes of a slot migration in the replication stream, to distinguish them from client
 * writes:
 *
 * <pre>
 *   MULTI
 *   PING "millrace:migration in"      or "out"; " transaction" is appended for a transaction
 *   the writes
 *   EXEC
 * </pre>
 *
 * <p>Every replica ignores the PING. MULTI/EXEC keeps the label and its writes together across a
 * crash, failover or segment boundary. It also prevents the label from covering later client
 * writes.
 */
public enum MigrationLabel {
  /** The writes copy keys from another shard. */
  IN("in"),
  /** The writes delete local keys that are now stored on another shard. */
  OUT("out");

  private static final List<MigrationLabel> ALL = List.of(values());

  private final String word;

  @SuppressWarnings("ImmutableEnumChecker") // Never written to.
  private final byte[] plain;

  @SuppressWarnings("ImmutableEnumChecker") // Never written to.
  private final byte[] transaction;

  MigrationLabel(String word) {
    this.word = word;
    plain = argument(false).getBytes(StandardCharsets.US_ASCII);
    transaction = argument(true).getBytes(StandardCharsets.US_ASCII);
  }

  /** The direction, as the change stream shows it. */
  public String word() {
    return word;
  }

  /** The argument of the PING. */
  public String argument(boolean ofTransaction) {
    return "millrace:migration " + word + (ofTransaction ? " transaction" : "");
  }

  /** The label that a PING carries, or null. */
  public static @Nullable MigrationLabel of(Request ping) {
    for (int i = 0; ping.argc() == 2 && i < ALL.size(); i++) {
      MigrationLabel label = ALL.get(i);
      if (ping.is(1, label.plain) || label.isOfTransaction(ping)) {
        return label;
      }
    }
    return null;
  }

  /**
   * Whether the PING's label says that the writes are one real transaction, rather than a batch of
   * single commands.
   */
  public boolean isOfTransaction(Request ping) {
    return ping.is(1, transaction);
  }
}
