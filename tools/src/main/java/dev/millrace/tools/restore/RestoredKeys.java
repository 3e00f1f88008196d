package dev.millrace.tools.restore;

import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.aof.KeyText;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Restores and counts the keys of one shard or file. Without a sender, it only lists them.
 *
 * <p>Owned by: one thread.
 */
final class RestoredKeys {
  static final String ALL_EXPIRED = "every chosen key has expired since; add --keep-expired";

  /**
   * The order in which keys are sent. A client's write to the source of a compaction rule ends the
   * rule if its destination is missing, so the sources come last.
   */
  enum Turn {
    OTHER_KEYS,
    RULE_SOURCES;

    static Turn of(PastKeys.PastKey key) {
      return key.writesOtherKeys() ? RULE_SOURCES : OTHER_KEYS;
    }
  }

  private final PrintWriter out;
  private final KeyChoice choice;
  private final boolean keepExpired;
  private final @Nullable KeySender sender;
  private long sent;
  private long expired;

  RestoredKeys(PrintWriter out, KeyChoice choice, boolean keepExpired, @Nullable KeySender sender) {
    this.out = out;
    this.choice = choice;
    this.keepExpired = keepExpired;
    this.sender = sender;
  }

  /** Queues a key if this is its turn. It must stay loaded until {@link #flush}. */
  void offer(PastKeys.PastKey key, Turn turn) throws IOException {
    if (Turn.of(key) != turn || !choice.includesDatabase(key.database())) {
      return;
    }
    boolean isExpired = key.isExpiredAt(System.currentTimeMillis());
    if (isExpired && !keepExpired) {
      expired++;
      return;
    }
    byte[] name = choice.targetName(key.name());
    if (sender == null) {
      out.println("db " + key.database() + "  " + KeyText.of(name));
    } else {
      sender.send(key, name, isExpired ? 0 : key.expireAtMillis());
    }
    noteLinks(key, name);
    sent++;
  }

  private void noteLinks(PastKeys.PastKey key, byte[] targetName) {
    boolean isRenamed = !Arrays.equals(key.name(), targetName);
    for (byte[] linked : isRenamed ? key.linkedKeys() : key.unselectedLinkedKeys()) {
      out.printf(
          "note: a compaction rule linked '%s' with '%s'%s%n",
          KeyText.of(key.name()),
          KeyText.of(linked),
          isRenamed
              ? ". The copy '"
                  + KeyText.of(targetName)
                  + "' has no rule, but keeps any labels, so queries by labels also match it"
              : ", which is not restored, so samples and aggregates may not match. Restore both keys together");
    }
  }

  void flush() throws IOException {
    if (sender != null) {
      sender.flush();
    }
  }

  long count() {
    return sent;
  }

  void printTotals(String origin) {
    out.println(
        (sender == null ? "keys that would be restored " : "keys restored ")
            + origin
            + ": "
            + sent);
    if (expired > 0) {
      out.println("keys left out because they have expired since (see --keep-expired): " + expired);
    }
  }
}
