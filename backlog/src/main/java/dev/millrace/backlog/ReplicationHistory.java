package dev.millrace.backlog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The current replication ID and the earlier IDs, each with the offset up to which it is valid (law
 * L5). A server generates a new ID when it starts as a master or is promoted. It writes under that
 * ID only until it stops being master. Two different streams therefore never share an ID.
 *
 * <p>Redis remembers one previous ID. This class remembers more, so that a replica can still
 * partially resync after several master restarts.
 *
 * <p>Some IDs have no bytes in this stream, such as that of a start without a write. Such an ID is
 * kept only behind the ID that has written up to its offset, so that {@link #writerAt} gives the
 * same answer on every server.
 *
 * @param id the current ID
 * @param earlier the earlier IDs, newest first; at most {@value #EARLIER_MAX}
 * @param idIsOwn whether this server generated {@code id} rather than receiving it from a master
 */
public record ReplicationHistory(ReplicationId id, List<Earlier> earlier, boolean idIsOwn) {
  /** The result of {@link #previousValidUpTo} when there is no previous replication ID. */
  public static final long NO_PREVIOUS = -1;

  /** Maximum number of earlier replication IDs remembered (law L7). */
  public static final int EARLIER_MAX = 64;

  /**
   * A replication ID that was in use before the current one.
   *
   * @param validUpTo the highest offset from which a replica with this ID can partially resync
   */
  public record Earlier(ReplicationId id, long validUpTo) {
    public Earlier {
      if (validUpTo < 0) {
        throw new IllegalArgumentException(id + " cannot be valid up to " + validUpTo);
      }
    }
  }

  public ReplicationHistory {
    earlier = List.copyOf(earlier);
    if (earlier.size() > EARLIER_MAX) {
      throw new IllegalArgumentException(earlier.size() + " earlier IDs are too many");
    }
    if (find(earlier, id) != null) {
      throw new IllegalArgumentException("a history cannot continue itself: " + id);
    }
  }

  /** Returns a history with a locally generated ID and no earlier IDs. */
  public static ReplicationHistory startingWith(ReplicationId id) {
    return new ReplicationHistory(id, List.of(), true);
  }

  /** Returns a history that contains only a master's current ID. */
  public static ReplicationHistory ofMaster(ReplicationId id) {
    return new ReplicationHistory(id, List.of(), false);
  }

  /** Returns the history in INFO. Redis counts {@code second_repl_offset} from 1, and we from 0. */
  public static ReplicationHistory ofInfo(ReplicationId id, String secondId, long secondOffset) {
    ReplicationId second = ReplicationId.tryParse(secondId);
    return second == null || secondOffset < 1
        ? ofMaster(id)
        : ofMaster(second).adopt(id, secondOffset - 1);
  }

  /**
   * Parses the reply to {@code MILLRACE HISTORY}: ID/offset pairs, starting with the current ID.
   *
   * @return null if it is malformed
   */
  public static @Nullable ReplicationHistory parse(List<String> lines) {
    List<Earlier> all = new ArrayList<>();
    for (int i = 0; i + 1 < lines.size(); i += 2) {
      ReplicationId id = ReplicationId.tryParse(lines.get(i));
      String offset = lines.get(i + 1);
      if (id == null || !offset.matches("\\d{1,18}")) {
        return null;
      }
      all.add(new Earlier(id, Long.parseLong(offset)));
    }
    if (all.isEmpty() || all.size() > EARLIER_MAX + 1) {
      return null;
    }
    ReplicationId current = all.removeFirst().id();
    boolean isRepeated = all.stream().anyMatch(one -> one.id().equals(current));
    return isRepeated ? null : new ReplicationHistory(current, all, false);
  }

  /** The previous replication ID, or null if there is none. */
  public @Nullable ReplicationId previousId() {
    return earlier.isEmpty() ? null : earlier.getFirst().id();
  }

  /** The offset up to which the previous ID is valid, or -1 if there is none. */
  public long previousValidUpTo() {
    return earlier.isEmpty() ? NO_PREVIOUS : earlier.getFirst().validUpTo();
  }

  /**
   * Returns the offset up to which the given ID is valid: {@link Long#MAX_VALUE} for the current
   * ID, -1 for an unknown ID.
   */
  public long validUpTo(ReplicationId requestedId) {
    if (requestedId.equals(id)) {
      return Long.MAX_VALUE;
    }
    Earlier known = find(earlier, requestedId);
    return known == null ? -1 : known.validUpTo();
  }

  /** The replication ID under which the byte at this offset was written. */
  public ReplicationId writerAt(long offset) {
    ReplicationId writer = id;
    long end = Long.MAX_VALUE;
    for (int i = 0; i < earlier.size(); i++) {
      Earlier each = earlier.get(i);
      if (offset < each.validUpTo() && each.validUpTo() < end) {
        writer = each.id();
        end = each.validUpTo();
      }
    }
    return writer;
  }

  /** The highest offset up to which one ID is valid in both histories; -1 if they share none. */
  public long sharedUpTo(ReplicationHistory other) {
    return earlier.stream()
        .mapToLong(each -> Math.min(validUpTo(each.id()), other.validUpTo(each.id())))
        .reduce(other.validUpTo(id), Math::max);
  }

  private static @Nullable Earlier find(List<Earlier> in, ReplicationId wanted) {
    for (Earlier each : in) {
      if (each.id().equals(wanted)) {
        return each;
      }
    }
    return null;
  }

  /**
   * Whether a replica's stream is a prefix of this server's stream, as a partial resync requires
   * (the PSYNC2 rule). Does not check that this server still has the bytes that the replica missed.
   *
   * <p>Redis counts offsets from 1. The replica therefore sends {@code start + 1} in its PSYNC, and
   * {@code second_repl_offset} is {@link #previousValidUpTo} + 1.
   *
   * @param requestedId the replica's replication ID
   * @param start how many bytes of the stream the replica has
   */
  public boolean covers(ReplicationId requestedId, long start) {
    return start <= validUpTo(requestedId);
  }

  /**
   * Returns the history after this server has generated a new replication ID at {@code offset}. The
   * old ID stays valid only up to that offset. Another server may have more bytes under the old ID,
   * but those bytes are not part of this server's stream.
   */
  public ReplicationHistory fork(ReplicationId newId, long offset) {
    if (isBlank(offset)) {
      return startingWith(newId);
    }
    return new ReplicationHistory(newId, earlierAfterSwitch(offset, newId), true);
  }

  /**
   * Whether the stream is empty and its only replication ID was generated locally. No other server
   * can share such a history.
   */
  public boolean isBlank(long end) {
    return idIsOwn && earlier.isEmpty() && end == 0;
  }

  /** Switches to the master's replication ID at {@code offset}. */
  public ReplicationHistory adopt(ReplicationId mastersId, long offset) {
    return mastersId.equals(id) ? this : adopt(ofMaster(mastersId), offset);
  }

  /**
   * Switches to the master's ID at {@code offset} and merges in the master's earlier IDs. This
   * server then recognizes every replication ID that the master recognizes in a PSYNC.
   *
   * @param masters may lack any earlier ID
   */
  public ReplicationHistory adopt(ReplicationHistory masters, long offset) {
    return merge(masters, offset, masters.validUpTo(writerAt(offset - 1)) > offset);
  }

  /** As {@link #adopt}, for a master that has reported its earlier IDs. */
  public ReplicationHistory adoptReported(ReplicationHistory masters, long offset) {
    // A list that lacks the ID of this server's last write is not complete.
    boolean writerContinues =
        masters.validUpTo(writerAt(offset - 1)) >= 0
            && masters.earlier.stream().noneMatch(each -> each.validUpTo() == offset);
    return merge(masters, offset, writerContinues);
  }

  /**
   * Merges two histories.
   *
   * @param writerContinues whether one ID has written on both sides of the offset. An ID that ends
   *     there, as after a crash of this replica, would then pass for the writer of all before it
   */
  private ReplicationHistory merge(
      ReplicationHistory masters, long offset, boolean writerContinues) {
    List<Earlier> all = new ArrayList<>(masters.earlier());
    for (Earlier each :
        masters.id().equals(id) ? earlier : earlierAfterSwitch(offset, masters.id())) {
      if (find(masters.earlier(), each.id()) == null
          && !(writerContinues && each.validUpTo() == offset)) {
        all.add(each);
      }
    }
    all.sort(Comparator.comparingLong(Earlier::validUpTo).reversed());
    return new ReplicationHistory(masters.id(), shortened(all), false);
  }

  /**
   * Returns the history after a rollback, in which this server discarded the writes that its master
   * does not have. The replication ID at the divergence point becomes the current ID. It counts as
   * the master's ID, so this server may not add its own writes under it.
   *
   * <p>The IDs of the discarded writes are now valid only up to the divergence point. They are
   * dropped if they would pass for the writer of the bytes before it.
   */
  public ReplicationHistory rolledBackTo(DivergencePoint fork) {
    List<Earlier> kept = earlierAfterSwitch(fork.offset(), fork.id());
    if (fork.id().equals(writerAt(fork.offset() - 1))) {
      kept.removeIf(each -> each.validUpTo() == fork.offset());
    }
    return new ReplicationHistory(fork.id(), kept, false);
  }

  /**
   * Returns the new list of earlier replication IDs, for a switch to the ID {@code next} at {@code
   * offset}.
   */
  private List<Earlier> earlierAfterSwitch(long offset, ReplicationId next) {
    List<Earlier> all = new ArrayList<>(earlier.size() + 1);
    all.add(new Earlier(id, offset));
    for (Earlier each : earlier) {
      all.add(new Earlier(each.id(), Math.min(each.validUpTo(), offset)));
    }
    // The list must start with the ID of the most recent writes, because this server may send that
    // ID in a PSYNC.
    ReplicationId writer = writerAt(offset - 1);
    all.sort(Comparator.comparing(each -> !each.id().equals(writer)));
    all.removeIf(each -> each.id().equals(next));
    return shortened(all);
  }

  /**
   * Trims the list to {@link #EARLIER_MAX} replication IDs. First drops the IDs under which nothing
   * was written. If that is not enough, drops the oldest IDs.
   */
  private static List<Earlier> shortened(List<Earlier> all) {
    while (all.size() > EARLIER_MAX) {
      int dropIndex = all.size() - 1;
      for (int i = all.size() - 1; i > 0; i--) {
        if (all.get(i).validUpTo() == all.get(i - 1).validUpTo()) {
          dropIndex = i;
          break;
        }
      }
      all.remove(dropIndex);
    }
    return all;
  }

  /**
   * Returns the replication ID that this server sends in its PSYNC. Normally that is the current
   * ID. If this server generated the current ID and has written nothing under it, the result is the
   * previous ID.
   *
   * @param end the end offset of this server's stream
   */
  public ReplicationId psyncId(long end) {
    return isIdUnused(end) ? earlier.getFirst().id() : id;
  }

  private boolean isIdUnused(long end) {
    return idIsOwn && !earlier.isEmpty() && end <= earlier.getFirst().validUpTo();
  }

  /**
   * The history that a replica expects to continue. After a crash it has an ID of its own until its
   * link is up, although its master's stream has not ended there.
   */
  public ReplicationHistory resumed(long end) {
    return isIdUnused(end) ? adopt(psyncId(end), end) : this;
  }
}
