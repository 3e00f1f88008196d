package dev.millrace.aof.resync;

import dev.millrace.backlog.OffsetRange;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica may resume an interrupted full sync, and so receive only the rest of
 * the base snapshot. A pure function; may be called on any thread.
 */
public final class ResumePolicy {
  // Resuming a full sync sends the rest of the old snapshot, plus all writes since that snapshot.
  // Starting over costs twice the size of a new snapshot, which must be both written and sent.
  // Choose the cheaper way, but treat up to 64 MiB as always cheap enough to resume. Otherwise a
  // burst of writes to a small dataset would restart the sync.
  private static final int NEW_BASES_MAX = 2;
  private static final long ALWAYS_CHEAP_BYTES = 64L << 20;

  private ResumePolicy() {}

  /**
   * Decides whether a replica that needs a full sync can resume its interrupted snapshot transfer.
   *
   * @param held this server's snapshot at the requested offset, or null if it has no intact one.
   *     {@code held.id()} must be the replication ID that the replica sent
   * @return a copy of {@code full}, with the rule {@code BASE_RESUMED} if the transfer can resume.
   *     Otherwise the copy explains why the transfer cannot resume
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
