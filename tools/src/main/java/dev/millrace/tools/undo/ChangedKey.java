package dev.millrace.tools.undo;

import dev.millrace.tools.aof.KeyText;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A key that the job has changed, and what each step has found out about it.
 *
 * <p>Owned by: one thread.
 */
final class ChangedKey {
  final int database;
  final byte[] name;
  final int slot;

  /** The stream to which the offsets belong. */
  final JobStream stream;

  /** The start of the first selected command that changed it, or of that one's transaction. */
  long firstUnit;

  /** The end of the last selected command that changed it. */
  long lastEnd;

  /** The start of that command, if it is a DEL that may stand for an expiry; otherwise negative. */
  long lastDeletion = -1;

  /** The key's expiry time before {@link #lastDeletion}; 0 if it had none. */
  long expiryBeforeDeletion;

  /** Null if the key did not exist. */
  @Nullable KeyValue before;

  /** Null if the key did not exist, or has expired since. */
  @Nullable KeyValue after;

  /** Whether KEY matches it, or the job moved data between it and such a key. */
  boolean isChosen;

  /** Where the SWAPDBs after the job have left it. */
  int currentDatabase;

  /** Whether the source has a DEL of it after the job. */
  boolean wasDeletedLater;

  /** Whether it may have gone to another shard. A stock server replicates that as a plain DEL. */
  boolean mayHaveMigrated;

  /** Whether the source has a RESTORE of {@link #before} after the job. */
  boolean wasRestoredLater;

  /** The number of unsettled keys from which the job moved data into this one. */
  int givers;

  Outcome outcome = Outcome.PENDING;

  private Set<ChangedKey> receivers = Set.of();
  private @Nullable Conflict conflict;

  ChangedKey(int database, byte[] name, int slot, JobStream stream, long firstUnit) {
    this.database = database;
    this.currentDatabase = database;
    this.name = name;
    this.slot = slot;
    this.stream = stream;
    this.firstUnit = firstUnit;
  }

  boolean gotTtlFromJob() {
    return after != null
        && after.expireAtMillis() != 0
        && (before == null || before.expireAtMillis() != after.expireAtMillis());
  }

  boolean isSwapped() {
    return currentDatabase != database;
  }

  @Nullable Conflict conflict() {
    return conflict;
  }

  /** Whether the key has this reason for a conflict, or a stronger one. */
  boolean hasAtLeast(Conflict.Kind kind) {
    return conflict != null && conflict.kind().compareTo(kind) >= 0;
  }

  void add(Conflict found) {
    if (!hasAtLeast(found.kind())) {
      conflict = found;
    }
  }

  /** The keys into which the job moved data of this one, as by RENAME. */
  Set<ChangedKey> receivers() {
    return receivers;
  }

  void addReceiver(ChangedKey receiver) {
    receivers = receivers.isEmpty() ? new LinkedHashSet<>() : receivers;
    if (receivers.add(receiver)) {
      receiver.givers++;
    }
  }

  /** To put the receiver back would destroy the data that this key does not get back. */
  void passConflictTo(ChangedKey receiver) {
    if (conflict != null) {
      receiver.add(conflict.passedOnBy(KeyText.of(name)));
    }
  }
}
