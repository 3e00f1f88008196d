package dev.millrace.engine.command.sortedset;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.set.SetType;
import dev.millrace.engine.value.sortedset.ScoredMemberVisitor;
import dev.millrace.engine.value.sortedset.SortedSetCursor;
import dev.millrace.engine.value.sortedset.SortedSetType;
import java.util.function.BooleanSupplier;

/**
 * One input of a union, intersection or difference: a sorted set, a set (every score is 1), or a
 * missing key (empty).
 *
 * <p>Owned by: executor thread.
 */
final class Source {
  final long entry;
  final long size;
  double weight = 1;
  private final SortedSetType sortedSets;
  private final SetType sets;
  private final boolean isSet;
  private double score = 1;

  Source(long entry, SortedSetType sortedSets, SetType sets) {
    this.entry = entry;
    this.sortedSets = sortedSets;
    this.sets = sets;
    this.isSet = entry != 0 && Entry.type(entry) == Entry.SET;
    if (entry == 0) {
      this.size = 0;
    } else {
      this.size = isSet ? sets.size(entry) : sortedSets.size(entry);
    }
  }

  /** Whether {@link #find} has to compare the members one by one. */
  boolean isListpack() {
    return entry != 0 && (isSet ? sets.isListpack(entry) : sortedSets.isListpack(entry));
  }

  /** Whether the member exists; if so, {@link #score} returns its score. */
  boolean find(Element member) {
    if (entry == 0) {
      return false;
    }
    if (isSet) {
      return sets.contains(entry, member);
    }
    boolean found = sortedSets.find(entry, member);
    if (found) {
      score = sortedSets.score();
    }
    return found;
  }

  /** Score of the member found last, without the weight. */
  double score() {
    return score;
  }

  /** Visits every member. The visitor may look up members in any source. */
  void forEach(ScoredMemberVisitor visitor) {
    forEachUntil(() -> false, visitor);
  }

  /**
   * Like {@link #forEach}, but for a sorted set it stops as soon as {@code enough} returns true.
   */
  void forEachUntil(BooleanSupplier enough, ScoredMemberVisitor visitor) {
    if (entry == 0) {
      return;
    }
    if (isSet) {
      sets.forEach(entry, member -> visitor.visit(member, 1));
      return;
    }
    SortedSetCursor cursor = sortedSets.cursor();
    boolean on = sortedSets.at(entry, 0, cursor);
    for (; on && !enough.getAsBoolean(); on = cursor.next()) {
      visitor.visit(cursor.member(), cursor.score());
    }
  }
}
