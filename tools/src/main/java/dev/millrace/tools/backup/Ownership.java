package dev.millrace.tools.backup;

import dev.millrace.tools.aof.BackupOwner;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.backup.source.Lineage;
import dev.millrace.tools.backup.target.Destination;
import dev.millrace.tools.backup.target.Destination.Contention;
import dev.millrace.tools.bucket.FatalBackupException;
import dev.millrace.tools.resp.ErrorReply;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a deployment (the servers being backed up) may write to a backup, and records it
 * as the {@link BackupOwner}. A deployment is identified by its name or its addresses. Replication
 * IDs alone are not enough, because they change after a restore or a restart without data.
 *
 * <p>Owned by: the thread that supervises the shards.
 */
final class Ownership {
  /**
   * Asks the servers being backed up which dataset they hold. Called only if their deployment name
   * or addresses do not identify them as the backup's owner.
   */
  @FunctionalInterface
  interface Servers {
    Lineage lineage() throws IOException;
  }

  /** Asks the servers of an earlier writer; null if this machine cannot address them. */
  @FunctionalInterface
  interface EarlierServers {
    @Nullable Lineage lineageAt(String address) throws IOException;
  }

  /** A writer may have been given several addresses, and each dead one costs a timeout. */
  private static final int ASKED_ADDRESSES_MAX = 3;

  /**
   * The result of the ownership check.
   *
   * @param owner the owner to record in the backup
   * @param contention what to do if another process is writing the backup
   * @param warning a message for the operator; empty if there is none
   */
  private record Claim(BackupOwner owner, Contention contention, String warning) {}

  private final Destination destination;
  private final BackupOwner own;
  private final String replaceableOwner;
  private final Servers servers;
  private final EarlierServers earlier;

  /**
   * Creates the ownership check.
   *
   * @param replaceableOwner the value of {@code --replace-deployment}, or empty. It names the owner
   *     that this deployment may replace
   */
  Ownership(
      Destination destination,
      BackupOwner own,
      String replaceableOwner,
      Servers servers,
      EarlierServers earlier) {
    this.earlier = earlier;
    this.destination = destination;
    this.own = own;
    this.replaceableOwner = replaceableOwner;
    this.servers = servers;
  }

  /**
   * Locks the backup for writing, and records this deployment (the servers being backed up) as its
   * owner. Throws if the deployment may not write to this backup. Ownership is checked before and
   * after locking, so a rejected deployment holds the lock only briefly, if at all.
   */
  void acquire(boolean mayStandBy, Consumer<String> report)
      throws IOException, InterruptedException {
    destination.acquire(() -> {
      Contention contention = claim().contention;
      return contention == Contention.STAND_BY && !mayStandBy ? Contention.FAIL : contention;
    });
    // Check the ownership again. The previous writer may have changed the backup while we waited
    // for write access.
    Claim claim = claim();
    destination.save("", BackupOwner.FILE, claim.owner.text());
    if (!claim.warning.isEmpty()) {
      report.accept(claim.warning);
    }
  }

  private Claim claim() throws IOException {
    Location stored = destination.stored();
    BackupOwner recorded = BackupOwner.of(stored);
    BackupOwner merged = recorded == null ? own : recorded.alsoKnownAs(own);
    if (recorded != null && isKeptByLastWriter(recorded, stored)) {
      if (recorded.label().equals(replaceableOwner)) {
        return takeOver(recorded);
      }
      throw refusal(recorded);
    }
    if (recorded != null && recorded.isSameAs(own)) {
      return new Claim(merged, Contention.STAND_BY, "");
    }
    if (recorded != null && recorded.label().equals(replaceableOwner)) {
      return takeOver(recorded);
    }
    boolean isUnnamed = recorded == null || recorded.name().isEmpty();
    if (stored.holdsBackup()) {
      Lineage lineage = servers.lineage();
      List<String> last = Lineage.idsOf(stored);
      if (recorded != null && lineage.continues(stored, recorded.formerIds())) {
        return takeOver(recorded);
      }
      if (isUnnamed && lineage.continues(stored, last)) {
        return new Claim(merged, Contention.STAND_BY, "");
      }
      if (recorded == null || (isUnnamed && recorded.sharesAddressWith(own))) {
        return new Claim(
            merged.withFormerIds(last),
            Contention.FAIL,
            "warning: %s names no deployment, and the data of %s does not continue it. It now belongs to %2$s, unless the former dataset's server returns"
                .formatted(destination, own.label()));
      }
    } else if (isUnnamed) {
      // The backup is still empty, so we may become its owner. Otherwise an earlier run with a
      // mistyped server address would lock us out.
      return new Claim(own, Contention.STAND_BY, "");
    }
    throw refusal(Objects.requireNonNull(recorded));
  }

  private FatalBackupException refusal(BackupOwner recorded) {
    return new FatalBackupException(
        "%s is the backup of the deployment %s, not of %s. Use another directory or prefix. To continue this backup with the data of %3$s instead, add --replace-deployment %2$s"
            .formatted(destination, recorded.label(), own.label()));
  }

  /**
   * Whether the servers that last wrote an unnamed backup still run, in another replication group
   * than ours. Only that tells a clone of their volume from a server that has moved.
   */
  private boolean isKeptByLastWriter(BackupOwner recorded, Location stored) throws IOException {
    if (!recorded.name().isEmpty()
        || own.addresses().contains(recorded.label())
        || !stored.holdsBackup()) {
      return false;
    }
    Lineage ours = servers.lineage();
    if (!recorded.formerIds().isEmpty() && ours.continues(stored, recorded.formerIds())) {
      return false;
    }
    for (String address :
        recorded.addresses().reversed().stream().limit(ASKED_ADDRESSES_MAX).toList()) {
      Lineage theirs;
      try {
        theirs = earlier.lineageAt(address);
      } catch (IOException e) {
        // A member of our group would have been sent our login, and have accepted it.
        if ((e instanceof ErrorReply ? e : e.getCause()) instanceof ErrorReply reply
            && reply.text().matches("(NOAUTH|WRONGPASS|NOPERM).*")) {
          return true;
        }
        continue;
      }
      // An unrelated server may have taken the address.
      if (theirs != null && theirs.continues(stored, Lineage.idsOf(stored))) {
        return !theirs.isInGroupOf(ours);
      }
    }
    return false;
  }

  private Claim takeOver(BackupOwner recorded) throws IOException {
    // Do not take over from another backup process if we cannot reach the servers to back up. This
    // call throws in that case.
    var _ = servers.lineage();
    return new Claim(
        own,
        Contention.TAKE_OVER,
        destination + " now belongs to " + own.label() + " instead of " + recorded.label());
  }
}
