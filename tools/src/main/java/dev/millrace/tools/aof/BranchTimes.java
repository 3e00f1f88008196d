package dev.millrace.tools.aof;

import dev.millrace.aof.files.FileTrouble;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Translates between the times and the offsets of a {@link Branch}. Marks are read a page at a
 * time, and only where the summaries do not suffice, so months of them take no memory and few
 * requests.
 *
 * <p>Owned by: one thread.
 */
public final class BranchTimes {
  /** A period in which writes happened at unknown times. */
  public record Gap(TimeMark from, TimeMark to) {}

  /** Consecutive marks, which are read on demand. */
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

  /** The marks from {@code offset} on, in order. It throws {@link UncheckedIOException}. */
  public Iterator<TimeMark> from(long offset) {
    return pagesWithin(offset, branch.end()).stream()
        .flatMap(page -> {
          try {
            return within(page.source.read(), offset, branch.end()).stream();
          } catch (IOException e) {
            throw new UncheckedIOException(FileTrouble.of(e), e);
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

  /** The summary of a page's marks between two offsets; null if it has none there. */
  private static @Nullable TimeSpan spanWithin(Page page, long from, long to) throws IOException {
    return page.span.first().offset() >= from && page.span.last().offset() <= to
        ? page.span
        : TimeSpan.of(within(page.source.read(), from, to));
  }

  /** The first mark that can be restored; null when there is none. */
  public @Nullable TimeMark first() throws IOException {
    for (Page page : pagesWithin(branch.start(), branch.end())) {
      TimeSpan span = spanWithin(page, branch.start(), branch.end());
      if (span != null) {
        return span.first();
      }
    }
    return null;
  }

  /** The time of the last mark, even if its data is lost; 0 without marks. Reads no page. */
  public long latestMillis() {
    return pages.isEmpty() ? 0 : pages.getLast().span.last().millis();
  }

  /**
   * The first mark that is later than the earlier branch's end or covers a write of this branch;
   * null if none. A master restarted from an old copy of its data reports that copy's marks, as if
   * it had been idle during the earlier branch.
   */
  @Nullable TimeMark firstAfter(long earlierEndMillis) throws IOException {
    long inherited = Math.max(branch.start(), branch.ownFrom());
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

  /** The last mark at or before an offset; null when there is none. */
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

  /** The last mark up to a time and the first after it, if they exist. */
  private record Neighbors(@Nullable TimeMark before, @Nullable TimeMark next) {}

  private Neighbors neighborsOf(long millis, long start) throws IOException {
    TimeMark before = null;
    for (Page page : pagesWithin(start, branch.end())) {
      TimeSpan span = spanWithin(page, start, branch.end());
      if (span != null && span.last().millis() <= millis) {
        before = span.last();
        continue;
      }
      for (TimeMark next : within(page.source.read(), start, branch.end())) {
        if (next.millis() > millis) {
          return new Neighbors(before, next);
        }
        before = next;
      }
    }
    return new Neighbors(before, null);
  }

  /**
   * Where the stream was at a time, to the second.
   *
   * @param isNewest whether no later branch exists
   * @throws IOException when that is not known
   */
  TimeMark at(long millis, boolean isNewest) throws IOException {
    Neighbors neighbors = neighborsOf(millis, branch.start());
    TimeMark before = neighbors.before;
    TimeMark next = neighbors.next;
    if (next != null) {
      if (before == null) {
        throw new IOException("the AOF has no timestamp before " + Moment.of(next.millis()));
      }
      requireKnown(millis, before, next);
      return before.offset() == next.offset()
              || next.millis() - before.millis() > TimeSpan.KNOWN_MILLIS
          ? new TimeMark(before.offset(), millis, before.origin())
          : before;
    }
    if (before == null) {
      throw new IOException("the AOF has no timestamps; restore to an offset");
    }
    // A master's own AOF is always up to date, whereas a backup or a replica may lack later writes.
    boolean isComplete =
        isNewest
            && branch.kind() == Branch.Kind.AOF
            && before.origin() == TimeMark.Origin.MASTER
            && branch.missingEnd().isEmpty();
    if (!isComplete && millis / 1000 > before.millis() / 1000) {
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
              + "`millrace backup status` lists the times covered");
    }
    return before;
  }

  /**
   * As {@link #at}, but also before the oldest base. A time before the first mark gives {@code
   * Long.MIN_VALUE}, and one after the last {@code Long.MAX_VALUE}.
   */
  long offsetAt(long millis) throws IOException {
    Neighbors neighbors = neighborsOf(millis, 0);
    TimeMark before = neighbors.before;
    TimeMark next = neighbors.next;
    if (before == null) {
      if (next == null && branch.start() < branch.end()) {
        throw new IOException(branch.address() + " has no timestamps; give offsets");
      }
      return Long.MIN_VALUE;
    }
    if (next == null) {
      return before.millis() < millis ? Long.MAX_VALUE : before.offset();
    }
    requireKnown(millis, before, next);
    return before.offset();
  }

  private void requireKnown(long millis, TimeMark before, TimeMark next) throws IOException {
    if (before.millis() < millis && isGap(before, next)) {
      throw new IOException(
          "the times of the writes between "
              + Moment.of(before.millis())
              + " (offset "
              + before.offset()
              + ") and "
              + Moment.of(next.millis())
              + " (offset "
              + next.offset()
              + ") are not known. Choose a time outside that period, or an offset; `millrace history` lists a key's offsets");
    }
  }

  /** The periods inside the branch to which a restore by time is not possible. */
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
    if (TimeSpan.areClose(before, next)) {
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
                  || command.isNamed("publish"))) {
            neutralBytes[0] += command.end() - command.start();
          }
        });
    return neutralBytes[0] < next.offset() - before.offset();
  }
}
