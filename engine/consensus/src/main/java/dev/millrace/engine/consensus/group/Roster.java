package dev.millrace.engine.consensus.group;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that a group is meant to have, in the order in which they joined. A node counts from
 * its first admission, also while it is stopped or partitioned, until another node replaces it
 * (decision 0064).
 *
 * <p>The count limits the dismissal of slow followers, and drives alerts. No acknowledged write
 * depends on it.
 */
public record Roster(List<Seat> seats) {
  static final Roster EMPTY = new Roster(List.of());

  /** A node that stops within this time after another has joined may have been replaced by it. */
  private static final long REPLACEMENT_MILLIS = TimeUnit.HOURS.toMillis(1);

  /** Nodes that join within this time of each other are being set up together. */
  private static final long SETUP_MILLIS = TimeUnit.MINUTES.toMillis(10);

  /**
   * One node's place in the group. A replacement inherits it.
   *
   * @param zone the percent-encoded {@code availability-zone}
   * @param sinceMillis when the seat was first taken, by the wall clock
   */
  public record Seat(String node, String zone, String address, long sinceMillis) {}

  /** What has happened to a node. The names are stored in the Raft log. */
  public enum Event {
    /** It is an in-sync replica, for the first time or with another address or zone. */
    JOINED,
    /** It has shut down as planned. */
    STOPPED,
    /** An operator has removed it. */
    FORGOTTEN
  }

  public Roster {
    seats = List.copyOf(seats);
  }

  /** Returns the node's seat, if it has one. */
  public Optional<Seat> seatOf(String node) {
    return first(seat -> seat.node.equals(node));
  }

  /**
   * Returns the addresses of the nodes that an operator has removed since an earlier roster. A node
   * whose seat another one has taken is not among them, because it may still return.
   */
  public List<String> forgottenSince(Roster earlier) {
    return earlier.seats.stream()
        .filter(seat -> earlier.seats.containsAll(seats) && !seats.contains(seat))
        .map(Seat::address)
        .toList();
  }

  /**
   * Returns the roster after a change, or null if the change is refused.
   *
   * @param members the addresses of the leader and its in-sync replicas, by node name
   */
  @Nullable Roster after(Proposal.RosterChange change, Map<String, String> members) {
    String node = change.node();
    String address = members.get(node);
    return switch (change.event()) {
      case JOINED ->
          address == null
              ? null
              : with(new Seat(node, change.zone(), address, change.millis()), members);
      case STOPPED ->
          seatOf(node).map(seat -> afterStop(seat, change.millis(), members)).orElse(this);
      case FORGOTTEN -> address == null ? without(node) : null;
    };
  }

  private Roster with(Seat joined, Map<String, String> members) {
    Predicate<Seat> isVacant = seat -> !members.containsKey(seat.node);
    return seatOf(joined.node)
        .or(() -> first(seat -> seat.address.equals(joined.address)))
        .or(() -> first(isVacant.and(seat -> seat.zone.equals(joined.zone))))
        .or(() -> first(isVacant))
        .map(seat -> replacing(seat, joined))
        .orElseGet(() -> new Roster(Stream.concat(seats.stream(), Stream.of(joined)).toList()));
  }

  private Roster afterStop(Seat stopped, long nowMillis, Map<String, String> members) {
    Seat newest = seats.getLast();
    // Among nodes that were set up together, only a fourth or a sixth is taken for a spare.
    boolean isSpare =
        newest.sinceMillis - stopped.sinceMillis >= SETUP_MILLIS
            || (seats.size() > 2 && seats.size() % 2 == 0);
    boolean isReplaced =
        isSpare
            && !newest.equals(stopped)
            && members.containsKey(newest.node)
            && nowMillis - newest.sinceMillis < REPLACEMENT_MILLIS;
    return isReplaced ? without(newest.node).replacing(stopped, newest) : this;
  }

  private Roster replacing(Seat old, Seat by) {
    Seat inherited = new Seat(by.node, by.zone, by.address, old.sinceMillis);
    return new Roster(seats.stream().map(seat -> seat.equals(old) ? inherited : seat).toList());
  }

  private Roster without(String node) {
    return new Roster(seats.stream().filter(seat -> !seat.node.equals(node)).toList());
  }

  private Optional<Seat> first(Predicate<Seat> which) {
    return seats.stream().filter(which).findFirst();
  }
}
