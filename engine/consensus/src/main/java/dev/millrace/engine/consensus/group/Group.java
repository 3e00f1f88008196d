package dev.millrace.engine.consensus.group;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The voters' record of the nodes that share one replication stream.
 *
 * <p>The members are the leader and its in-sync replicas. Every member has fsynced every
 * acknowledged write, so only members may be elected.
 *
 * @param id generated with the group; nodes store it so that they cannot join another group by
 *     mistake
 * @param epoch incremented for each new leader
 * @param version incremented for each membership change, so that a stale proposal is refused; each
 *     epoch has its own range
 * @param leader the most recently elected node
 * @param members addresses by node name, including the leader
 * @param candidates members that stand for election, with their end offsets
 * @param committed a recent commit offset; a member with less data was restored from an old disk
 * @param forcedEpoch the epoch of the last forced takeover, which discarded writes that the new
 *     leader lacked
 * @param bypassed members that an election did not wait for and that have not returned, oldest
 *     first
 * @param roster the nodes that count, whether or not they are in sync
 */
public record Group(
    String id,
    long epoch,
    long version,
    Leader leader,
    SortedMap<String, String> members,
    SortedMap<String, Long> candidates,
    long committed,
    long forcedEpoch,
    List<Bypassed> bypassed,
    Roster roster) {
  /**
   * The value in {@code candidates} for a member that has not reported its offset. A restarted node
   * sets the other members' entries to this value, which asks them to report again.
   */
  public static final long UNREPORTED = -1;

  /**
   * Prefixed to a node's name in {@code candidates} to record a {@link Proposal.Bypass}. It means
   * that the node has restarted, and has timed out waiting for the other members' offsets.
   */
  static final String BYPASSING = "@bypassing:";

  private static final int BYPASSED_MAX = 16;

  // The fields after candidates are serialized as fake candidates with these names, so that older
  // releases can still parse a group.
  private static final String COMMITTED = "@committed";
  private static final String FORCED = "@forced";
  private static final String BYPASSED = "@bypassed:";
  private static final String SEAT = "@seat";

  public Group {
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    candidates = Collections.unmodifiableSortedMap(new TreeMap<>(candidates));
    bypassed = List.copyOf(bypassed);
  }

  /** Creates a group in the given epoch, with the leader as its only member. */
  static Group createdBy(Leader leader, String id, long epoch) {
    return new Group(
        id,
        epoch,
        firstVersion(epoch),
        leader,
        soleMember(leader),
        new TreeMap<>(),
        0,
        epoch,
        List.of(),
        Roster.EMPTY);
  }

  private static long firstVersion(long epoch) {
    return epoch << 32;
  }

  private static SortedMap<String, String> soleMember(Leader leader) {
    return new TreeMap<>(Map.of(leader.node(), leader.address()));
  }

  /** Returns a copy with the member added or its address updated. */
  Group with(String node, String address) {
    SortedMap<String, String> more = new TreeMap<>(members);
    more.put(node, address);
    List<Bypassed> absent = bypassed.stream().filter(each -> !each.node().equals(node)).toList();
    return new Group(
        id, epoch, version + 1, leader, more, candidates, committed, forcedEpoch, absent, roster);
  }

  /** Returns a copy without the member. */
  Group without(String node) {
    SortedMap<String, String> fewer = new TreeMap<>(members);
    fewer.remove(node);
    return new Group(
        id,
        epoch,
        version + 1,
        leader,
        fewer,
        candidates,
        committed,
        forcedEpoch,
        bypassed,
        roster);
  }

  /** Returns a copy with the candidate added. */
  Group withCandidate(String node, long offset) {
    SortedMap<String, Long> more = new TreeMap<>(candidates);
    more.put(node, offset);
    return new Group(
        id, epoch, version, leader, members, more, committed, forcedEpoch, bypassed, roster);
  }

  Group withRoster(Roster next) {
    return new Group(
        id, epoch, version, leader, members, candidates, committed, forcedEpoch, bypassed, next);
  }

  /** Returns a copy whose commit offset is at least {@code offset}. */
  Group committedUpTo(long offset) {
    long highest = Math.max(committed, offset);
    return new Group(
        id, epoch, version, leader, members, candidates, highest, forcedEpoch, bypassed, roster);
  }

  /** Starts the next epoch. The previous leader loses its membership unless it is re-elected. */
  Group ledBy(Leader next) {
    SortedMap<String, String> left = new TreeMap<>(members);
    left.remove(leader.node());
    left.put(next.node(), next.address());
    List<Bypassed> absent = new ArrayList<>(bypassed);
    Long offset = candidates.get(BYPASSING + next.node());
    if (offset != null) {
      for (String node : mayHaveMore(next.node(), offset)) {
        absent.add(new Bypassed(node, epoch + 1, offset));
      }
    }
    absent = absent.subList(Math.max(0, absent.size() - BYPASSED_MAX), absent.size());
    return new Group(
        id,
        epoch + 1,
        firstVersion(epoch + 1),
        next,
        left,
        new TreeMap<>(),
        committed,
        forcedEpoch,
        absent,
        roster);
  }

  /**
   * Names the invariant that a change to the given state would break, or returns null. Only the
   * change is judged, so a state from a restored disk is never refused.
   */
  @Nullable String brokenBy(Group next) {
    boolean isNewEpoch = next.epoch != epoch;
    boolean isForced = isNewEpoch && next.forcedEpoch == next.epoch;
    if (isNewEpoch ? next.epoch != epoch + 1 : !next.leader.equals(leader)) {
      return "each epoch has one leader, and follows the last";
    }
    if (isNewEpoch && !isForced && !has(next.leader.node())) {
      return "only an in-sync member is elected";
    }
    return !isForced && next.committed < committed ? "the commit offset never falls" : null;
  }

  /** The offset that a member has reported in this epoch, or {@link #UNREPORTED}. */
  public long reported(String node) {
    return candidates.getOrDefault(node, UNREPORTED);
  }

  /**
   * Returns the other members that may have more data than the given node: they have reported
   * either a greater offset or none at all.
   */
  public List<String> mayHaveMore(String node, long offset) {
    return members.keySet().stream()
        .filter(other -> !other.equals(node))
        .filter(other -> reported(other) == UNREPORTED || reported(other) > offset)
        .toList();
  }

  /**
   * Starts the next epoch after a forced takeover. The new leader becomes the only member, because
   * the other nodes may lack its data.
   */
  Group ledAloneBy(Leader next) {
    return createdBy(next, id, epoch + 1).withRoster(roster);
  }

  /**
   * The addresses of the nodes that an operator has removed since an earlier view. Views of one
   * version can arrive in any order, so a member without a seat has yet to get it.
   */
  public List<String> forgottenSince(Group earlier) {
    return roster.forgottenSince(earlier.roster).stream()
        .filter(address -> !members.containsValue(address))
        .toList();
  }

  /** Whether the node is the leader or an in-sync replica. */
  public boolean has(String node) {
    return members.containsKey(node);
  }

  /** Encodes this as a list of tokens. */
  public List<String> tokens() {
    List<String> tokens = new ArrayList<>();
    tokens.add(id);
    tokens.add(Long.toString(epoch));
    tokens.add(Long.toString(version));
    tokens.add(leader.node());
    tokens.add(Long.toString(leader.incarnation()));
    tokens.add(leader.address());
    tokens.add(Integer.toString(members.size()));
    members.forEach((node, address) -> {
      tokens.add(node);
      tokens.add(address);
    });
    candidates.forEach((node, offset) -> {
      tokens.add(node);
      tokens.add(Long.toString(offset));
    });
    for (Bypassed each : bypassed) {
      tokens.add(BYPASSED + each.epoch() + ":" + each.node());
      tokens.add(Long.toString(each.offset()));
    }
    for (Roster.Seat seat : roster.seats()) {
      tokens.add(String.join(",", SEAT, seat.node(), seat.zone(), seat.address()));
      tokens.add(Long.toString(seat.sinceMillis()));
    }
    tokens.addAll(List.of(COMMITTED, Long.toString(committed), FORCED, Long.toString(forcedEpoch)));
    return tokens;
  }

  /** Parses the output of {@link #tokens}; null for an empty list. */
  public static @Nullable Group of(List<String> tokens) {
    if (tokens.isEmpty()) {
      return null;
    }
    try {
      Iterator<String> next = tokens.iterator();
      String id = next.next();
      long epoch = Long.parseLong(next.next());
      long version = Long.parseLong(next.next());
      Leader leader = new Leader(next.next(), Long.parseLong(next.next()), next.next());
      SortedMap<String, String> members = new TreeMap<>();
      for (int left = Integer.parseInt(next.next()); left > 0; left--) {
        members.put(next.next(), next.next());
      }
      SortedMap<String, Long> candidates = new TreeMap<>();
      List<Bypassed> bypassed = new ArrayList<>();
      List<Roster.Seat> seats = new ArrayList<>();
      while (next.hasNext()) {
        String name = next.next();
        long offset = Long.parseLong(next.next());
        String[] parts = name.split(":", 3);
        String[] seat = name.split(",", 4);
        if (name.startsWith(BYPASSED) && parts.length == 3) {
          bypassed.add(new Bypassed(parts[2], Long.parseLong(parts[1]), offset));
        } else if (seat.length == 4 && seat[0].equals(SEAT)) {
          seats.add(new Roster.Seat(seat[1], seat[2], seat[3], offset));
        } else {
          candidates.put(name, offset);
        }
      }
      long committed = Objects.requireNonNullElse(candidates.remove(COMMITTED), 0L);
      long forcedEpoch = Objects.requireNonNullElse(candidates.remove(FORCED), 0L);
      return new Group(
          id,
          epoch,
          version,
          leader,
          members,
          candidates,
          committed,
          forcedEpoch,
          bypassed,
          new Roster(seats));
    } catch (NumberFormatException | NoSuchElementException e) {
      throw new IllegalArgumentException("invalid group state: " + tokens, e);
    }
  }
}
