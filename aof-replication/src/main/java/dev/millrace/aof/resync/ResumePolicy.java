package dev.millrace.aof.resync;

import dev.millrace.backlog.OffsetRange;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica may resume an interrupted full sync, and so receive only the rest of
 * the base snapshot. A pure function; may be called on any thread.
 */
public final class ResumePolicy {
  // Resume only if the bytes left to send are at most twice the size of a new snapshot. The factor
  // is 2 because a new snapshot must be both written and sent. Always resume if at most 64 MiB are
  // left, so that a burst of writes to a small dataset does not restart the sync.
  private static final int NEW_BASES_MAX = 2;
  private static final long ALWAYS_CHEAP_BYTES = 64L << 20;

  private ResumePolicy() {}

  /**
   * Decides whether a replica that needs a full sync can resume its interrupted snapshot transfer.
   *
   * @param held this server's intact base at the offset that the replica asked for, or null if
   *     there is none. The caller must give it the replication ID from the replica's request
   * @return a copy of the full sync decision. Its rule is {@code BASE_RESUMED} if the transfer
   *     resumes; otherwise its explanation says why not
   */
  public static ResyncDecision decide(
      ResyncDecision full, BasePart part, @Nullable BaseIdentity held, ResyncSources sources) {
    String refusal = refusal(part, held, sources);
    String subject = "the base at offset " + part.base().offset();
    String addition =
        refusal == null
            ? "it resumes %s at byte %d of %d (%s)"
                .formatted(
                    subject, part.position(), part.base().bytes(), ResyncDecision.Rule.BASE_RESUMED)
            : "it cannot resume " + subject + ", because " + refusal;
    return new ResyncDecision(
        full.replica(),
        full.outcome(),
        refusal == null ? ResyncDecision.Rule.BASE_RESUMED : full.rule(),
        full.requestedId(),
        full.requestedStart(),
        full.explanation() + "; " + addition,
        full.setting(),
        full.memory(),
        full.log());
  }

  private static @Nullable String refusal(
      BasePart part, @Nullable BaseIdentity held, ResyncSources sources) {
    BaseIdentity base = part.base();
    if (sources.history().validUpTo(base.id()) < base.offset()) {
      return "it belongs to another history";
    }
    if (held == null) {
      return "this server does not hold it";
    }
    if (!held.equals(base)) {
      return "this server holds a different base at that offset";
    }
    OffsetRange log = sources.log();
    if (log == null || !log.serves(base.offset())) {
      return "the AOF no longer reaches back to it";
    }
    long gapBytes = sources.end() - base.offset();
    if (gapBytes > ResyncPolicy.allowedGap(sources)) {
      return "the " + gapBytes + " bytes after it exceed " + ResyncPolicy.GAP_SETTING;
    }
    long costBytes = part.missingBytes() + gapBytes;
    if (costBytes > Math.max(ALWAYS_CHEAP_BYTES, NEW_BASES_MAX * sources.snapshotBytes())) {
      return "the remaining bytes and the stream after it, "
          + costBytes
          + " bytes, cost more than a new base";
    }
    return null;
  }
}
