package dev.millrace.aof.transfer;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A base that is being written, as the full syncs that send it meanwhile see it.
 *
 * <p>Threads: the snapshot thread creates the file, the executor ends the base, and any thread may
 * read.
 */
public final class GrowingBase {
  /** How far the base has come. */
  public enum State {
    WRITING,
    /** The base is fsynced and part of the AOF, which has reached its offset. */
    ADOPTED,
    /** The snapshot has failed or was cancelled. */
    ABANDONED
  }

  private final SegmentedLog log;
  private final long offset;
  private final long datasetBytes;
  private final boolean hasExpiringFields;
  private volatile @Nullable BaseDraft draft;
  private volatile @Nullable BaseInfo adopted;
  private volatile State state = State.WRITING;

  public GrowingBase(SegmentedLog log, long offset, long datasetBytes, boolean hasExpiringFields) {
    this.log = log;
    this.offset = offset;
    this.datasetBytes = datasetBytes;
    this.hasExpiringFields = hasExpiringFields;
  }

  public BaseDraft create(long expectedBytes) throws IOException {
    BaseDraft created = log.drafts().newBase(offset, expectedBytes);
    draft = created;
    return created;
  }

  /** Ends the base; {@code result} is null if it was not written. */
  public void end(@Nullable BaseInfo result) {
    adopted = result;
    state = result == null ? State.ABANDONED : State.ADOPTED;
  }

  public State state() {
    return state;
  }

  public long offset() {
    return offset;
  }

  /** The memory that the dataset took when the snapshot began. */
  public long datasetBytes() {
    return datasetBytes;
  }

  /** Whether a hash in the snapshot has a field with an expiry. */
  public boolean hasExpiringFields() {
    return hasExpiringFields;
  }

  /** How much of the file can be read. */
  public long bytes() {
    BaseDraft file = draft;
    return file == null ? 0 : file.bytesWritten();
  }

  /** The provisional identity; null until the head of the file is written. */
  public @Nullable BaseIdentity identityUnder(ReplicationId id) {
    BaseDraft file = draft;
    Integer head = file == null ? null : file.headCrc32c();
    return head == null
        ? null
        : new BaseIdentity(id, offset, datasetBytes, head, BaseIdentity.Scope.HEAD);
  }

  /** The checksum of the whole file. Requires {@link State#ADOPTED}. */
  public int crc32c() {
    return Objects.requireNonNull(draft).crc32c();
  }

  /**
   * Opens the file under its temporary name. The next snapshot may use that name again, so the
   * result is this base only if the state is still {@link State#WRITING} afterwards.
   */
  public SegmentFile openDraft() throws IOException {
    return Objects.requireNonNull(draft).openToRead();
  }

  /** See {@code FileChecks.verifyStep}. Requires {@link State#ADOPTED}. */
  public long verifyAdoptedStep() throws IOException {
    return log.checks().verifyStep(Objects.requireNonNull(adopted));
  }

  /** Opens the file under its final name. Requires {@link State#ADOPTED}. */
  public SegmentFile openAdopted() throws IOException {
    return log.checks().openAnnounced(Objects.requireNonNull(adopted), crc32c());
  }
}
