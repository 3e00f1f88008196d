package dev.millrace.tools.bucket;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.aof.zstd.ByteSource;
import dev.millrace.backlog.Check;
import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.StoreException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Writes the objects and the catalog for the backup of one server or shard. Each new writer gets a
 * higher generation number. Two concurrent writers cannot corrupt the backup: each uses its own
 * object prefix, and only the writer named in the catalog can replace the catalog. A change has
 * three steps:
 *
 * <ol>
 *   <li>Upload the objects. A crash now leaves orphaned objects, which a later writer deletes.
 *   <li>Replace the catalog. The objects are now part of the backup.
 *   <li>After a grace period, {@link Sweeper} deletes the objects that the catalog no longer lists.
 * </ol>
 *
 * <p>A tail (an incremental upload of the open segment) needs only the first step.
 *
 * <p>A call that fails may still have taken effect. The caller must repeat it until it succeeds,
 * before making any other call.
 *
 * <p>Owned by: one thread at a time; any thread may call {@link #contents}.
 */
public final class CatalogWriter {
  private final Bucket bucket;
  private final InstantSource clock;
  private final RandomGenerator random;
  private volatile Contents contents;
  private long revision;

  /** Creates the writer. Nothing is written to the bucket before {@link #takeOver}. */
  public CatalogWriter(Bucket bucket, InstantSource clock, RandomGenerator random) {
    this.bucket = bucket;
    this.clock = clock;
    this.random = random;
    contents = new Contents(bucket, Catalog.EMPTY, null, List.of(), "", Map.of(), Map.of());
  }

  /** The last known contents of the bucket. */
  public Contents contents() {
    return contents;
  }

  /**
   * Takes over the backup from the previous writer. Stores a new catalog with this writer's ID and
   * the next generation number, which fences the previous writer. Any uploaded pieces of an
   * unfinished segment are added to the catalog.
   *
   * @return the bucket's contents before the takeover
   */
  public Contents takeOver() throws IOException {
    Contents found = Contents.read(bucket);
    Catalog before = found.catalogWithTails();
    Catalog next =
        before
            .withTrash(
                found.version() == null ? List.of() : List.of(before.writer() + "/"),
                clock.millis())
            .withWriter(
                (before.generation() + 1) + "-" + HexFormat.of().toHexDigits(random.nextLong()));
    String version = bucket.replace(Catalog.NAME, found.version(), encode(next));
    if (version == null) {
      throw new IOException(bucket.addressOf(Catalog.NAME) + " is being changed by another writer");
    }
    contents = found.with(next, version, List.of());
    return found;
  }

  private byte[] encode(Catalog catalog) {
    return CatalogText.encode(catalog, ++revision);
  }

  /**
   * Applies a change to the catalog and stores the result. The incremental uploads of the open
   * segment remain part of the backup.
   */
  public void update(UnaryOperator<Catalog> change) throws IOException {
    replace(change.apply(contents.catalog()), contents.tails());
  }

  /**
   * Stores a catalog change that adds a {@link StoredBranch} or a replication ID. The caller must
   * first finish the current segment with {@link #putSegment}. Otherwise the pieces of it that are
   * already uploaded would be lost.
   */
  public void redirect(UnaryOperator<Catalog> change) throws IOException {
    Check.that(contents.tails().isEmpty(), "the tails would be lost");
    replace(change.apply(contents.catalog()).withNextSequence(), List.of());
  }

  private void replace(Catalog next, List<StoredFile> tails) throws IOException {
    byte[] text = encode(next);
    String version = bucket.replace(Catalog.NAME, contents.version(), text);
    if (version == null) {
      // The catalog has changed. We may have changed it ourselves, in an earlier attempt whose
      // reply was lost. If we still own the catalog, retry against its current version.
      version = bucket.replace(Catalog.NAME, requireOwned(), text);
    }
    if (version == null) {
      throw new IOException(bucket.addressOf(Catalog.NAME) + " is being changed by another writer");
    }
    contents = contents.with(next, version, tails);
  }

  /**
   * Returns the catalog's current version. Throws {@link FatalBackupException} if this writer no
   * longer owns the catalog.
   */
  public String requireOwned() throws IOException {
    byte[] head = CatalogText.head(contents.catalog().writer());
    try {
      ObjectStore.Content found =
          bucket.store().get(bucket.prefix() + Catalog.NAME, 0, head.length);
      if (!Arrays.equals(found.bytes(), head)) {
        throw FatalBackupException.replacedIn(bucket);
      }
      return found.version();
    } catch (StoreException e) {
      if (e.kind() == StoreException.Kind.MISSING) {
        throw new FatalBackupException(
            bucket.addressOf(Catalog.NAME) + " was deleted. No lifecycle rule may expire objects");
      }
      throw e;
    }
  }

  /**
   * Makes an incremental upload (a tail) of the open segment, up to the given offset.
   *
   * @param bytes the data, starting at the first byte that has not been uploaded yet
   */
  public void putTail(ByteSource bytes, long end, List<TimeMark> marks) throws IOException {
    Contents before = contents;
    StoredFile tail =
        StoredFile.tail(
            before.catalog().tailPrefix(),
            before.tails().size(),
            before.catalogWithTails().branches().getLast().end(),
            end,
            TimeSpan.of(marks));
    upload(tail, bytes, marks);
    List<StoredFile> tails = Stream.concat(before.tails().stream(), Stream.of(tail)).toList();
    contents = before.with(before.catalog(), before.version(), tails);
  }

  /**
   * Uploads a finished segment as one file, which replaces the segment's incremental uploads.
   *
   * @param bytes the whole segment, from its first byte
   */
  public void putSegment(ByteSource bytes, long end, List<TimeMark> marks) throws IOException {
    Catalog before = contents.catalog();
    long start = before.branches().getLast().end();
    String stem = before.writer() + "/stream-" + start + "-" + end + "-" + before.sequence();
    StoredFile segment = StoredFile.stream(stem, start, end, TimeSpan.of(marks));
    upload(segment, bytes, marks);
    replace(
        before
            .withNewest(branch -> branch.withStream(List.of(segment)))
            .withTrash(
                contents.tails().isEmpty() ? List.of() : List.of(before.tailPrefix()),
                clock.millis())
            .withNextSequence(),
        List.of());
  }

  private void upload(StoredFile file, ByteSource bytes, List<TimeMark> marks) throws IOException {
    Map<String, Long> objects = contents.objects();
    List<Transfers.Task> uploads = new ArrayList<>();
    for (Part part : file.parts()) {
      // On a retry, skip the parts that are already uploaded.
      if (!objects.containsKey(part.name())) {
        List<TimeMark> own = part.position() == 0 ? marks : List.of();
        uploads.add(() -> objects.put(part.name(), part.upload(bucket, bytes, own)));
      }
    }
    bucket.transfers().runAll(uploads);
  }

  /** Schedules the deletion of an uploaded snapshot that was not added to the backup. */
  public void discard(BaseUpload base) throws IOException {
    update(catalog -> catalog.withTrash(List.of(base.file().prefix()), clock.millis()));
  }
}
