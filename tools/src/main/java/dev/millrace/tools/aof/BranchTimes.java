package dev.millrace.tools.aof;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSearch;
import dev.millrace.aof.format.TimeSearch.Crossing;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.backlog.OffsetRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Converts between wall clock times and replication offsets in a {@link Branch}. Timestamps are
 * loaded a page at a time, and only if the page's summary is not enough. So even months of history
 * need little memory and few requests.
 *
 * <p>Owned by: one thread.
 */
public final class BranchTimes {
  /** A period in which writes happened at unknown times. */
  public record Gap(TimeMark from, TimeMark to) {}

  /** A run of consecutive timestamps: a summary, and a source that loads them on demand. */
  record Page(TimeSpan span, Source source) {}

  @FunctionalInterface
  interface Source {
    List<TimeMark> read() throws IOException;
  }

  private final Branch branch;
  private final List<Page> pages;

  BranchTimes(Branch branch, List<Page> pages) {
    this.branch = branch;
    this.pages = pages;
  }

  /**
   * Iterates over the timestamps from {@code offset} onwards. The iterator may throw {@link
   * UncheckedIOException}.
   */
  public Iterator<TimeMark> from(long offset) {
    return pagesWithin(offset, branch.end()).stream()
        .flatMap(page -> {
          try {
            return within(page.source.read(), offset, branch.end()).stream();
          } catch (IOException e) {
            throw new UncheckedIOException(FileErrors.of(e), e);
          }
        })
        .iterator();
  }

  private List<Page> pagesWithin(long from, long to) {
    return pages.stream()
        .filter(page -> page.span.last().offset() >= from && page.span.first().offset() <= to)
        .toList();
  }

  private static List<TimeMark> within(List<TimeMark> marks, long from, long to) {
    return marks.stream().filter(mark -> mark.offset() >= from && mark.offset() <= to).toList();
  }

  /** Summarizes a page's timestamps between two offsets; null if there are none in that range. */
  private static @Nullable TimeSpan spanWithin(Page page, long from, long to) throws IOException {
    return page.span.first().offset() >= from && page.span.last().offset() <= to
        ? page.span
        : TimeSpan.of(within(page.source.read(), from, to));
  }

  /** The earliest timestamp to which a restore is possible, or null. */
  public @Nullable TimeMark first() throws IOException {
    return firstFrom(branch.start());
  }

  /** The first timestamp at or after an offset, or null. */
  public @Nullable TimeMark firstFrom(long offset) throws IOException {
    for (Page page : pagesWithin(offset, branch.end())) {
      TimeSpan span = spanWithin(page, offset, branch.end());
      if (span != null) {
        return span.first();
      }
    }
    return null;
  }

  /**
   * Returns the time of the newest timestamp, even if the writes that it refers to are lost.
   * Returns 0 if there are no timestamps. Does no I/O.
   */
  public long latestMillis() {
    return pages.isEmpty() ? 0 : pages.getLast().span.last().millis();
  }

  /**
   * Returns the first timestamp of this {@link Branch} that is not inherited, or null.
   *
   * <p>A master that is restored from old data inherits that data's timestamps. They would wrongly
   * suggest that this master was already running back then. A timestamp counts as inherited unless
   * it follows a new write or is later than {@code earlierEndMillis}.
   */
  @Nullable TimeMark firstAfter(long earlierEndMillis) throws IOException {
    long inherited = Math.max(branch.start(), branch.divergenceOffset());
    Predicate<TimeMark> isOwn =
        mark -> mark.millis() > earlierEndMillis || mark.offset() > inherited;
    TimeMark first = first();
    if (first == null || isOwn.test(first)) {
      return first;
    }
    for (Page page : pagesWithin(branch.start(), branch.end())) {
      if (isOwn.test(page.span.last())) {
        for (TimeMark mark : within(page.source.read(), branch.start(), branch.end())) {
          if (isOwn.test(mark)) {
            return mark;
          }
        }
      }
    }
    return null;
  }

  /** The last timestamp at or before an offset, or null. */
  public @Nullable TimeMark lastUpTo(long offset) throws IOException {
    long to = Math.min(offset, branch.end());
    for (Page page : pagesWithin(0, to).reversed()) {
      TimeSpan span = spanWithin(page, 0, to);
      if (span != null) {
        return span.last();
      }
    }
    return null;
  }

  /**
   * Passes this branch's timestamps to a search for {@code millis}.
   *
   * @param from the first timestamp to pass, or null for all
   */
  void feed(TimeSearch search, long millis, int number, @Nullable TimeMark from)
      throws IOException {
    long start = from == null ? 0 : from.offset();
    List<Page> all = pagesWithin(start, branch.end());
    boolean hasBegun = from == null;
    for (int i = 0; i < all.size(); i++) {
      Page page = all.get(i);
      hasBegun |= page.span.first().equals(from);
      boolean isNeeded =
          !hasBegun || page.span.last().offset() > branch.end() || spans(page, page, millis);
      if (!isNeeded) {
        search.add(number, page.span.first());
      }
      // Up to 0.4.0 a bucket called a page dense despite a step back, so read the neighbors too.
      boolean mayStepBack =
          !page.span.dense()
              || (search.crossedInPause() && spans(all.get(Math.max(0, i - 1)), page, millis))
              || spans(page, all.get(Math.min(all.size() - 1, i + 1)), millis)
              || TimeSpan.isStepBack(page.span.first(), page.span.last());
      List<TimeMark> marks =
          isNeeded ? page.source.read() : mayStepBack ? readIfIntact(page) : List.of();
      if (marks.isEmpty() && !isNeeded) {
        search.skipTo(number, page.span.last());
      }
      for (TimeMark mark : within(marks, start, branch.end())) {
        hasBegun |= mark.equals(from);
        if (hasBegun) {
          search.add(number, mark);
        }
      }
    }
  }

  private static boolean spans(Page first, Page last, long millis) {
    return (first.span.first().millis() <= millis) != (last.span.last().millis() <= millis);
  }

  /** A corrupt file must not prevent a restore to a time outside it. */
  private static List<TimeMark> readIfIntact(Page page) {
    try {
      return page.source.read();
    } catch (IOException _) {
      return List.of();
    }
  }

  /** Returns the result of a search in these branches, or throws if it is ambiguous. */
  static Crossing onlyCrossing(TimeSearch search, long millis, List<Branch> branches)
      throws IOException {
    List<Crossing> found = search.finish(System.currentTimeMillis());
    if (found.size() > 1) {
      throw new IOException(
          "%s is ambiguous, because the clock was set back. It can mean %s. Give one of these offsets instead; `millrace history` lists a key's offsets"
              .formatted(
                  Moment.of(millis),
                  found.stream()
                      .map(each ->
                          "offset "
                              + each.offset()
                              + " of "
                              + branches.get(each.branch()).address())
                      .collect(Collectors.joining(", or later "))));
    }
    return found.getFirst();
  }

  private Crossing crossingOf(long millis) throws IOException {
    TimeSearch search = new TimeSearch(millis);
    feed(search, millis, 0, null);
    return onlyCrossing(search, millis, List.of(branch));
  }

  /** As {@link #at(long, Crossing, boolean)}, for a branch that stands alone. */
  TimeMark at(long millis) throws IOException {
    return at(millis, crossingOf(millis), true);
  }

  /**
   * Returns the replication offset reached at a given time, accurate to one second.
   *
   * @param isNewest whether this is the backup's newest {@link Branch}
   * @throws IOException if the offset at that time is unknown
   */
  TimeMark at(long millis, Crossing crossing, boolean isNewest) throws IOException {
    OffsetRange gap = branch.gapBefore(crossing.offset());
    if (gap != null && branch.restorableFrom(crossing.offset()) > crossing.offset()) {
      throw branch.inGap(Moment.of(millis), gap);
    }
    boolean endsAtGap = endsAtGap(millis, crossing);
    TimeMark before = crossing.offset() < branch.start() ? null : crossing.before();
    TimeMark next = crossing.next();
    if (next != null) {
      if (before == null) {
        throw branch.tooEarly(Moment.of(millis));
      }
      if (endsAtGap) {
        return before;
      }
      requireKnown(millis, before, next);
      return before.offset() == next.offset()
              || next.millis() - before.millis() > TimeSpan.GAP_MILLIS_MAX
          ? new TimeMark(before.offset(), millis, originOfPause(before, next))
          : before;
    }
    if (before == null) {
      throw new IOException("the AOF has no timestamps; restore to an offset");
    }
    if (millis / 1000 > before.millis() / 1000 && !(isNewest && hasNoLaterWrites(before))) {
      throw new IOException(
          Moment.of(millis)
              + (isNewest ? " is after the end of the backup" : " is in a gap of the backup")
              + ": "
              + branch.address()
              + " ends at "
              + Moment.of(before.millis())
              + " (offset "
              + before.offset()
              + "). "
              + (branch.missingEnd().isEmpty() ? "" : branch.missingEnd() + ". ")
              + "`millrace backup status` lists the times covered"
              + (isNewest ? "; without --to, `restore` takes the end" : ""));
    }
    return before;
  }

  /** Whether a newest branch has all writes up to this millisecond. */
  public boolean reaches(long millis) throws IOException {
    TimeMark last = lastUpTo(branch.end());
    return last != null && (millis <= last.millis() || hasNoLaterWrites(last));
  }

  private boolean hasNoLaterWrites(TimeMark last) {
    // In a master's own AOF, a time after the last timestamp just means that nothing was written
    // since. A backup or a replica, however, may lack later writes.
    return branch.kind() == Branch.Kind.AOF
        && last.origin() == TimeMark.Origin.MASTER
        && branch.missingEnd().isEmpty();
  }

  /** A pause that ends in a time of receipt may have been one of the link, not of the writes. */
  private static TimeMark.Origin originOfPause(TimeMark before, TimeMark next) {
    return next.origin() != TimeMark.Origin.MASTER ? next.origin() : before.origin();
  }

  /**
   * Returns the replication offset reached at a given time. Unlike {@link #at}, this also accepts
   * times before the oldest base snapshot. Returns {@code Long.MIN_VALUE} for a time before the
   * first timestamp, and {@code Long.MAX_VALUE} for a time after the last.
   */
  public long offsetAt(long millis) throws IOException {
    Crossing crossing = crossingOf(millis);
    TimeMark before = crossing.before();
    TimeMark next = crossing.next();
    if (before == null) {
      if (next == null && branch.start() < branch.end()) {
        throw new IOException(branch.address() + " has no timestamps; give offsets");
      }
      return Long.MIN_VALUE;
    }
    if (next == null) {
      return before.millis() < millis ? Long.MAX_VALUE : before.offset();
    }
    if (!endsAtGap(millis, crossing)) {
      requireKnown(millis, before, next);
    }
    return before.offset();
  }

  /**
   * Whether the time is in the second of the last timestamp before one of {@link Branch#gaps}. That
   * was the end of the AOF, and stays usable.
   *
   * @throws IOException if the time is later, and may be in the gap
   */
  private boolean endsAtGap(long millis, Crossing crossing) throws IOException {
    TimeMark before = crossing.before();
    TimeMark next = crossing.next();
    OffsetRange gap = next == null ? null : branch.gapBefore(next.offset());
    if (before == null || gap == null || gap.end() <= before.offset()) {
      return false;
    }
    if (before.offset() > gap.start() || millis / 1000 > before.millis() / 1000) {
      throw branch.inGap(Moment.of(millis), gap);
    }
    return true;
  }

  private void requireKnown(long millis, TimeMark before, TimeMark following) throws IOException {
    TimeMark next = endOfLateRun(following);
    if ((before.millis() < millis || isLate(before)) && isGap(before, next)) {
      throw new IOException(
          "the times of the writes between "
              + Moment.of(before.millis())
              + " (offset "
              + before.offset()
              + ") and "
              + Moment.of(next.millis())
              + " (offset "
              + next.offset()
              + ") are not known. Choose a time outside that period, or an offset; `millrace"
              + " history` lists a key's offsets");
    }
  }

  static boolean isLate(TimeMark mark) {
    return mark.origin() == TimeMark.Origin.LATE_RECEIPT;
  }

  /** Passes over the timestamps of a replica's catch-up, because they date no write. */
  private TimeMark endOfLateRun(TimeMark first) {
    TimeMark last = first;
    boolean hasBegun = false;
    for (Iterator<TimeMark> marks = from(first.offset()); isLate(first) && marks.hasNext(); ) {
      TimeMark mark = marks.next();
      hasBegun |= mark.equals(first);
      if (hasBegun && !isLate(mark)) {
        break;
      }
      last = mark;
    }
    return last;
  }

  /**
   * Returns the periods whose writes have no timestamps. A restore cannot target a time within such
   * a period.
   */
  public List<Gap> gaps() throws IOException {
    List<Gap> gaps = new ArrayList<>();
    TimeMark before = null;
    for (Page page : pagesWithin(branch.start(), branch.end())) {
      TimeSpan span = spanWithin(page, branch.start(), branch.end());
      if (span == null) {
        continue;
      }
      for (TimeMark next :
          span.dense()
              ? List.of(span.first())
              : within(page.source.read(), branch.start(), branch.end())) {
        if (before != null && isGap(before, next)) {
          gaps.add(new Gap(before, next));
        }
        before = next;
      }
      before = span.last();
    }
    return gaps;
  }

  private boolean isGap(TimeMark before, TimeMark next) throws IOException {
    if (before.offset() == next.offset()
        || (TimeSpan.areClose(before, next) && !(isLate(before) && isLate(next)))) {
      return false;
    }
    long[] neutralBytes = {0};
    branch.read(
        before.offset(),
        next.offset(),
        (start, bytes) -> {
          StreamCursor command = new StreamCursor(bytes);
          while (command.next()
              && (command.isNamed("ping")
                  || command.isNamed("select")
                  || command.isNamed("replconf")
                  || command.isNamed("publish")
                  || command.isNamed("spublish")
                  || command.isClusterMessage())) {
            neutralBytes[0] += command.end() - command.start();
          }
        });
    return neutralBytes[0] < next.offset() - before.offset();
  }
}
