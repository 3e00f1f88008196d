package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.changes.Gap.AwaitedException;
import dev.millrace.engine.changes.Snapshots.NotReadyException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Prepares one change stream request, so that the ordinary stream command can answer it. Validates
 * the request's IDs, loads the needed entries from the AOF, and rewrites the arguments.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class Preparation {
  /** XAUTOCLAIM examines up to COUNT times this many pending entries. */
  private static final int ATTEMPTS_PER_CLAIM = 10;

  private static final int DEFAULT_CLAIMS = 100;

  /** The maximum number of pending entries per group, because they are held in memory (law L7). */
  private static final long PENDING_MAX = 1_000_000;

  /**
   * Only consumers that are nearly caught up get their position recorded in {@link QuietRanges}.
   * This is the maximum lag of such a consumer.
   */
  private static final long NEAR_END_BYTES = 1 << 20;

  private static final int GROUP = 2;
  private static final int FIRST_ACKNOWLEDGED = 3;
  private static final int FIRST_CLAIMED = 5;

  /** The parts of the change stream that a request uses. */
  record Parts(
      SegmentedLog log,
      Layout layout,
      Groups groups,
      QuietRanges quiet,
      Snapshots snapshots,
      Gap gap) {}

  private final SegmentedLog log;
  private final Layout layout;
  private final Groups groups;
  private final QuietRanges quiet;
  private final Snapshots snapshots;
  private final Gap gap;
  private final HistoryTags tags;
  private final long end;
  private final List<byte[]> arguments;
  private final StreamArguments options;

  // What the command may deliver: the changes after a group's last ID, or else some given ones.
  private @Nullable ChangeId lastBefore;
  private Collection<ChangeId> given = List.of();

  /**
   * Starts preparing a request.
   *
   * @param tags the replication history that the request's IDs must belong to
   * @param end the current replication offset
   */
  Preparation(Parts parts, HistoryTags tags, long end, List<byte[]> request) {
    log = parts.log();
    layout = parts.layout();
    groups = parts.groups();
    quiet = parts.quiet();
    snapshots = parts.snapshots();
    gap = parts.gap();
    this.tags = tags;
    this.end = end;
    arguments = new ArrayList<>(request);
    options = StreamArguments.of(request);
  }

  /** Loads the needed entries, and returns the rewritten command to run. */
  List<byte[]> run() throws IOException, RefusedException, NotReadyException, AwaitedException {
    switch (options.name()) {
      case "xread" -> read();
      case "xreadgroup" -> readGroup();
      case "xrange" -> requireAll(loadFirst(lowerBound(2), upperBound(3)));
      case "xrevrange" -> requireAll(loadLast(lowerBound(3), upperBound(2), options.count()));
      case "xack" -> {
        NavigableSet<ChangeId> _ = resolve(FIRST_ACKNOWLEDGED);
      }
      case "xclaim" -> loadAll(resolve(FIRST_CLAIMED));
      case "xautoclaim" -> autoClaim();
      case "xgroup" -> positionGroup();
      default -> {
        // Other commands need no entries.
      }
    }
    return arguments;
  }

  /** What the command has changed, if it is a read of a group or a claim. Call after it has run. */
  @Nullable Delivery delivery(String history) {
    int group = options.name().equals("xreadgroup") ? options.group() : GROUP;
    return groups.delivery(
        history,
        argument(group),
        argument(group + 1),
        lastBefore == null ? given : groups.deliveredAfter(argument(group), lastBefore));
  }

  private byte[] argument(int index) {
    return index < arguments.size() ? arguments.get(index) : new byte[0];
  }

  private void read() throws IOException, RefusedException, NotReadyException, AwaitedException {
    int index = options.streams() + 2;
    ChangeId id = ChangeId.parse(StreamArguments.at(arguments, index));
    if (id != null) {
      tags.requireReached(id, end);
      loadAfter(id, "the ID");
      // Only the entries after the requested ID were loaded into the in-memory stream. So change
      // the ID to 0-0, which makes XREAD read that stream from its start.
      arguments.set(index, StreamArguments.bytes(ChangeId.BEGINNING));
    } else if (StreamArguments.at(arguments, index).equals("+")) {
      boolean _ = loadLast(0, Long.MAX_VALUE, 1);
    }
  }

  private boolean loadFirst(long first, long last) throws IOException, AwaitedException {
    awaitRange(first, last);
    boolean isAll = layout.loadFrom(first, last, options.count());
    awaitSelect();
    return isAll;
  }

  private boolean loadLast(long first, long last, long count) throws IOException, AwaitedException {
    long held = log.held().start();
    boolean isAll = layout.loadLast(first, last, count);
    if (isAll && (count == 0 || layout.length() < count)) {
      awaitRange(first, last);
      if (log.held().start() < held) {
        // The fetch has added changes since the search.
        throw new AwaitedException();
      }
    }
    awaitSelect();
    return isAll;
  }

  private void awaitRange(long first, long last) throws AwaitedException {
    long oldest = Math.max(first, log.oldestOffset());
    if (oldest <= last) {
      gap.await(oldest);
    }
  }

  /** A relay's base need not be followed by a SELECT, so the last one may be in the gap. */
  private void awaitSelect() throws AwaitedException {
    if (layout.lacksDatabase()) {
      gap.await(log.held().start() - 1);
    }
  }

  private void loadAfter(ChangeId id, String subject)
      throws IOException, RefusedException, NotReadyException, AwaitedException {
    if (id.isInSnapshot()) {
      Snapshot snapshot = snapshots.of(id);
      requireRetained(snapshot.offset(), "the snapshot");
      layout.loadSnapshot(snapshot, snapshot.after(id.sequence()), options.count());
      awaitSelect();
      return;
    }
    Snapshot snapshot = id.isBeginning() ? snapshots.forNewReader() : null;
    if (snapshot != null) {
      layout.loadSnapshot(snapshot, snapshot.first(), options.count());
      awaitSelect();
      return;
    }
    long first = id.firstAfter();
    if (first < log.held().start()) {
      first = quiet.next(first - 1);
      requireRetained(first, subject);
    }
    boolean _ = layout.loadFrom(first, Long.MAX_VALUE, options.count());
    // A base may have come first meanwhile, and its gap must not pass for a quiet range.
    gap.await(first);
    awaitSelect();
    if (layout.end() - layout.readTo() <= NEAR_END_BYTES) {
      quiet.add(Math.max(first - 1, layout.lastLoaded()), layout.readTo());
    }
  }

  private void requireRetained(long first, String subject)
      throws RefusedException, AwaitedException {
    if (first >= log.held().start()) {
      return;
    }
    gap.await(first);
    long held = log.held().start();
    if (first < held) {
      throw new RefusedException(
          "the AOF starts at offset "
              + held
              + ", and "
              + subject
              + " is before that: the changes in between are lost to this reader. Resume from ID 0"
              + " for a snapshot, or from ID "
              + tags.before(held)
              + " for the retained changes only");
    }
  }

  private void readGroup()
      throws IOException, RefusedException, NotReadyException, AwaitedException {
    if (options.claims()) {
      throw new RefusedException("the change stream does not support CLAIM: use XAUTOCLAIM");
    }
    byte[] group = argument(options.group());
    String text = StreamArguments.at(arguments, options.streams() + 2);
    ChangeId last = groups.last(group);
    ChangeId id = ChangeId.parse(text);
    if (last != null && text.equals(">")) {
      if (groups.pending(group) >= PENDING_MAX) {
        throw new RefusedException(
            "the group has "
                + PENDING_MAX
                + " unacknowledged changes: XACK them, or read with NOACK");
      }
      lastBefore = last;
      loadAfter(last, "the group's last delivered ID");
    } else if (last != null && id != null) {
      long limit = options.count() == 0 ? Layout.ENTRIES_MAX : options.count();
      NavigableSet<ChangeId> pending =
          groups.pending(group, argument(options.group() + 1), id, limit);
      int loaded = loadOnly(pending);
      if (loaded < pending.size() || loaded == Layout.ENTRIES_MAX) {
        // Loading stopped at a size limit. XREADGROUP would report the remaining pending entries as
        // deleted, so add a COUNT that covers only the loaded ones.
        arguments.addAll(
            options.streams(),
            List.of(StreamArguments.bytes("COUNT"), StreamArguments.bytes(loaded)));
      }
    }
  }

  private void autoClaim() throws IOException, RefusedException, AwaitedException {
    String text = StreamArguments.at(arguments, FIRST_CLAIMED);
    ChangeId id = ChangeId.parse(text.equals("-") ? "0" : text.replaceFirst("^\\(", ""));
    if (id != null) {
      long count = options.count() == 0 ? DEFAULT_CLAIMS : options.count();
      ChangeId from = text.startsWith("(") ? new ChangeId(id.offset(), id.sequence() + 1) : id;
      long limit = ATTEMPTS_PER_CLAIM * Math.min(count, Layout.ENTRIES_MAX);
      loadAll(groups.pending(argument(GROUP), from, limit));
    }
  }

  private void positionGroup() throws IOException, RefusedException {
    ChangeId id = ChangeId.parse(StreamArguments.at(arguments, StreamArguments.GROUP_POSITION));
    if (id == null || !StreamArguments.positionsGroup(arguments)) {
      return;
    }
    tags.requireReached(id, end);
    if (id.isInSnapshot()) {
      Snapshot _ = snapshots.of(id);
    }
    if (StreamArguments.at(arguments, 1).equals("setid")) {
      byte[] group = argument(StreamArguments.GROUP_POSITION - 1);
      ChangeId oldest = groups.pendingAt(group, 0);
      if (oldest != null && oldest.isInSnapshot() && !snapshots.contains(oldest)) {
        groups.dropPendingSnapshot(group);
      }
    }
  }

  /**
   * Replaces abbreviated entry IDs in the arguments with full IDs. A client may send only an
   * entry's offset, but commands such as XACK need the exact ID.
   *
   * @param first the index of the first ID argument
   * @return the full IDs, except those that cannot belong to any entry
   */
  private NavigableSet<ChangeId> resolve(int first) throws IOException {
    NavigableSet<ChangeId> found = new TreeSet<>();
    byte[] group = argument(GROUP);
    for (int i = first; i < arguments.size(); i++) {
      ChangeId id = ChangeId.parse(StreamArguments.at(arguments, i));
      if (id == null) {
        break;
      }
      if (groups.isPending(group, id) || (id.isInSnapshot() && snapshots.contains(id))) {
        found.add(id);
      } else if (id.offset() > 0 && tags.contains(id) && id.firstFrom() < id.firstAfter()) {
        ChangeId pending = groups.pendingAt(group, id.offset());
        ChangeId real =
            pending == null ? new ChangeId(id.offset(), tags.tagAt(id.offset())) : pending;
        arguments.set(i, StreamArguments.bytes(real));
        found.add(real);
      }
    }
    return found;
  }

  private long lowerBound(int index) throws RefusedException {
    String text = StreamArguments.at(arguments, index);
    boolean exclusive = text.startsWith("(");
    ChangeId id = ChangeId.parse(text.substring(exclusive ? 1 : 0));
    if (id == null) {
      return text.equals("-") ? 0 : Long.MAX_VALUE;
    }
    tags.require(id);
    long first = exclusive ? id.firstAfter() : id.firstFrom();
    arguments.set(index, StreamArguments.bytes(first));
    return first;
  }

  private long upperBound(int index) throws RefusedException {
    String text = StreamArguments.at(arguments, index);
    boolean exclusive = text.startsWith("(");
    ChangeId id = ChangeId.parse(text.substring(exclusive ? 1 : 0));
    if (id == null) {
      return Long.MAX_VALUE;
    }
    tags.require(id);
    long last = (exclusive ? id.firstFrom() : id.firstAfter()) - 1;
    if (last >= 0) {
      arguments.set(index, StreamArguments.bytes(last));
    }
    return last;
  }

  private int loadOnly(NavigableSet<ChangeId> ids)
      throws IOException, RefusedException, AwaitedException {
    for (ChangeId id : ids) {
      if (id.isInSnapshot()) {
        Snapshot _ = snapshots.of(id);
      } else {
        gap.await(id.offset());
      }
    }
    given = ids;
    return layout.loadOnly(ids, snapshots.current());
  }

  private void loadAll(NavigableSet<ChangeId> ids)
      throws IOException, RefusedException, AwaitedException {
    if (loadOnly(ids) < ids.size()) {
      throw new RefusedException("too many changes in one request: request fewer");
    }
  }

  private void requireAll(boolean all) throws RefusedException {
    if (!all) {
      throw new RefusedException(
          "this range exceeds the limit of "
              + Layout.ENTRIES_MAX
              + " changes or 16 MB per reply: "
              + (options.count() == 0 ? "use COUNT" : "use a lower COUNT"));
    }
  }
}
