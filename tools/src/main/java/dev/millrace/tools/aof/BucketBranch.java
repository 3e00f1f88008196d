package dev.millrace.tools.aof;

import dev.millrace.aof.format.TimeSpan;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.bucket.Contents;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.bucket.StoredBranch;
import dev.millrace.tools.bucket.StoredFile;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A {@link Branch} stored in an object store bucket. A segment that was uploaded incrementally, as
 * several objects, appears as one segment. Creating an instance sends no request.
 *
 * <p>Owned by: one thread.
 */
public final class BucketBranch extends Branch {
  private final Contents contents;
  private final StoredBranch stored;
  private final Downloads downloads;
  private final boolean isNewest;

  /** The stored files that make up each segment, keyed by the segment's start offset. */
  private final NavigableMap<Long, List<StoredFile>> files = new TreeMap<>();

  private final List<Segment> segments = new ArrayList<>();

  private BucketBranch(
      Contents contents, StoredBranch stored, Downloads downloads, boolean isNewest) {
    this.contents = contents;
    this.stored = stored;
    this.downloads = downloads;
    this.isNewest = isNewest;
    Stream.concat(stored.bases().stream(), stored.stream().stream())
        .filter(file -> file.tailIndex() == 0)
        .forEach(file -> files.put(file.start(), new ArrayList<>()));
    stored.stream().forEach(file -> files.floorEntry(file.start()).getValue().add(file));
    files.forEach((start, parts) -> segments.add(segmentOf(start, parts)));
  }

  /** Returns every {@link Branch} in the bucket, oldest first. */
  public static List<Branch> allOf(Contents contents, Downloads downloads) {
    List<StoredBranch> all = contents.catalogWithTails().branches();
    List<Branch> branches = new ArrayList<>();
    for (StoredBranch each : all) {
      branches.add(new BucketBranch(contents, each, downloads, branches.size() + 1 == all.size()));
    }
    return branches;
  }

  private Segment segmentOf(long start, List<StoredFile> parts) {
    for (StoredFile file : parts) {
      String problem = file.bytes() == 0 ? "" : contents.problemOf(file);
      if (!problem.isEmpty()) {
        return new Segment(start, file.start(), problem);
      }
    }
    return new Segment(start, parts.isEmpty() ? start : parts.getLast().end(), "");
  }

  /** The catalog entry for this history, including the incremental uploads of its open segment. */
  public StoredBranch stored() {
    return stored;
  }

  @Override
  public String address() {
    return contents.bucket() + (isNewest ? "" : "#" + identity());
  }

  @Override
  public String shard() {
    return BucketLocation.nameOf(contents.bucket());
  }

  @Override
  public Kind kind() {
    return Kind.BACKUP;
  }

  @Override
  public long identity() {
    return stored.identity();
  }

  @Override
  public long divergenceOffset() {
    return stored.ownFrom();
  }

  @Override
  public List<Segment> segments() {
    return segments;
  }

  @Override
  public List<Base> bases() {
    return stored.bases().stream()
        .map(base -> {
          TimeSpan taken = base.times();
          return new Base(base.start(), base.bytes(), taken == null ? 0 : taken.first().millis());
        })
        .toList();
  }

  @Override
  public long start() {
    return stored.bases().getFirst().start();
  }

  @Override
  public NavigableMap<Long, ReplicationId> ids() {
    return stored.ids();
  }

  @Override
  public String missingEnd() {
    String problem = segments.getLast().problem();
    return problem.isEmpty() && isNewest ? contents.missingTail() : problem;
  }

  @Override
  public List<String> problems() {
    return Stream.concat(
            stored
                .files()
                .flatMap(file -> Stream.of(contents.problemOf(file), contents.warningFor(file))),
            Stream.of(missingEnd()))
        .filter(problem -> !problem.isEmpty())
        .distinct()
        .toList();
  }

  @Override
  public List<String> warnings() {
    String failure = contents.catalog().deleteFailure();
    return isNewest && !failure.isEmpty()
        ? List.of("old objects could not be deleted: " + failure)
        : List.of();
  }

  @Override
  public long modifiedMillis() {
    return bases().getLast().millis();
  }

  @Override
  List<BranchTimes.Page> timePages() {
    List<BranchTimes.Page> pages = new ArrayList<>();
    for (StoredFile file : stored.stream()) {
      TimeSpan times = file.times();
      if (times != null) {
        pages.add(new BranchTimes.Page(times, () -> contents.marksOf(file)));
      }
    }
    return pages;
  }

  @Override
  public void verify(Base base) throws IOException {
    downloads.verify(contents, localName(base.fileName()), find(base));
  }

  @Override
  public void verify(Segment segment, long upTo) throws IOException {
    if (upTo > segment.start()) {
      fetch(segment, segment.start(), upTo);
    }
  }

  @Override
  public Path fileOf(Base base) throws IOException {
    return downloads.fetchBase(contents, localName(base.fileName()), find(base), base.bytes());
  }

  /** Downloads only the first part. */
  @Override
  Path headOf(Base base) throws IOException {
    return downloads.fetchBase(contents, localName(base.fileName()), find(base), 1);
  }

  /**
   * Hard-links the downloaded base snapshot, so that a restore does not write or store it twice.
   */
  @Override
  public void copy(Base base, Path target) throws IOException {
    try {
      Files.createLink(target, fileOf(base));
    } catch (FileSystemException | UnsupportedOperationException noHardLinks) {
      super.copy(base, target);
    }
  }

  @Override
  void read(Segment segment, long from, long to, ReplayTarget target) throws IOException {
    try (FileChannel file = FileChannel.open(fetch(segment, from, to));
        Arena arena = Arena.ofShared()) {
      target.replay(
          from, file.map(FileChannel.MapMode.READ_ONLY, from - segment.start(), to - from, arena));
    }
  }

  private Path fetch(Segment segment, long from, long to) throws IOException {
    List<StoredFile> parts = files.getOrDefault(segment.start(), List.of());
    return downloads.fetch(contents, localName(segment.fileName()), parts, from, to);
  }

  private StoredFile find(Base base) {
    return stored.bases().stream()
        .filter(file -> file.start() == base.offset())
        .findFirst()
        .orElseThrow();
  }

  private String localName(String fileName) {
    return contents.bucket().prefix().replace('/', '-') + identity() + "-" + fileName + ".download";
  }
}
