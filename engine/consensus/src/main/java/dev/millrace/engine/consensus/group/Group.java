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
 * What the voters know of the nodes that share one replication stream.
 *
 * <p>Every member has fsynced every acknowledged write, because the leader waits for all of them.
 * So any member may lead next, and no other node may.
 *
 * @param id made with the group; nodes remember it, so that they join no other by mistake
 * @param epoch counts the leaders
 * @param version counts the changes of the members, so that a late proposal is refused; each epoch
 *     has numbers of its own
 * @param leader the node that was elected last
 * @param members their addresses by their names, the leader's among them
 * @param candidates members that would replace a lost leader, and where their streams end
 * @param committed a recent commit offset: a member that has less is on an old copy of its disk
 * @param forcedEpoch the last epoch that began by force, and discarded what its leader lacked
 * @param bypassed members that an election passed over and that have not returned, oldest first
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
    List<Bypassed> bypassed) {
  /** A candidate's offset after a restarted node has asked it to report again. */
  public static final long UNREPORTED = -1;

  /** Before a candidate's name: it has stopped waiting for the other members. */
  static final String BYPASSING = "@bypassing:";

  private static final int BYPASSED_MAX = 16;

  // Written among the candidates, under names that no node has, so that older releases parse them.
  private static final String COMMITTED = "@committed";
  private static final String FORCED = "@forced";
  private static final String BYPASSED = "@bypassed:";

  public Group {
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    candidates = Collections.unmodifiableSortedMap(new TreeMap<>(candidates));
    bypassed = List.copyOf(bypassed);
  }

  /** One that begins with its leader, in that epoch. */
  static Group foundedBy(Leader leader, String id, long epoch) {
    return new Group(
        id,
        epoch,
        first(epoch),
        leader,
        aloneAmongMembers(leader),
        new TreeMap<>(),
        0,
        epoch,
        List.of());
  }

  private static long first(long epoch) {
    return epoch << 32;
  }

  private static SortedMap<String, String> aloneAmongMembers(Leader leader) {
    return new TreeMap<>(Map.of(leader.node(), leader.address()));
  }

  /** The same with that member, at that address. */
  Group with(String node, String address) {
    SortedMap<String, String> more = new TreeMap<>(members);
    more.put(node, address);
    List<Bypassed> absent = bypassed.stream().filter(each -> !each.node().equals(node)).toList();
    return new Group(
        id, epoch, version + 1, leader, more, candidates, committed, forcedEpoch, absent);
  }

  /** The same without that member. */
  Group without(String node) {
    SortedMap<String, String> fewer = new TreeMap<>(members);
    fewer.remove(node);
    return new Group(
        id, epoch, version + 1, leader, fewer, candidates, committed, forcedEpoch, bypassed);
  }

  /** The same with a candidate. */
  Group standing(String node, long offset) {
    SortedMap<String, Long> more = new TreeMap<>(candidates);
    more.put(node, offset);
    return new Group(id, epoch, version, leader, members, more, committed, forcedEpoch, bypassed);
  }

  /** The same, committed at least up to {@code offset}. */
  Group committedUpTo(long offset) {
    long most = Math.max(committed, offset);
    return new Group(id, epoch, version, leader, members, candidates, most, forcedEpoch, bypassed);
  }

  /** The next epoch: the leader before is no member any more, unless it leads again. */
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
        first(epoch + 1),
        next,
        left,
        new TreeMap<>(),
        committed,
        forcedEpoch,
        absent);
  }

  /** The offset that a member has reported in this epoch, or {@link #UNREPORTED}. */
  public long reported(String node) {
    return candidates.getOrDefault(node, UNREPORTED);
  }

  /** The members besides {@code node} that have reported more than {@code offset}, or nothing. */
  public List<String> mayHaveMore(String node, long offset) {
    return members.keySet().stream()
        .filter(other -> !other.equals(node))
        .filter(other -> reported(other) == UNREPORTED || reported(other) > offset)
        .toList();
  }

  /** The next epoch, where nobody else has what this leader may have. */
  Group ledAloneBy(Leader next) {
    return foundedBy(next, id, epoch + 1);
  }

  /** Whether that node is a member. */
  public boolean has(String node) {
    return members.containsKey(node);
  }

  /** All of it as short words. */
  public List<String> words() {
    List<String> words = new ArrayList<>();
    words.add(id);
    words.add(Long.toString(epoch));
    words.add(Long.toString(version));
    words.add(leader.node());
    words.add(Long.toString(leader.incarnation()));
    words.add(leader.address());
    words.add(Integer.toString(members.size()));
    members.forEach((node, address) -> {
      words.add(node);
      words.add(address);
    });
    candidates.forEach((node, offset) -> {
      words.add(node);
      words.add(Long.toString(offset));
    });
    for (Bypassed each : bypassed) {
      words.add(BYPASSED + each.epoch() + ":" + each.node());
      words.add(Long.toString(each.offset()));
    }
    words.addAll(List.of(COMMITTED, Long.toString(committed), FORCED, Long.toString(forcedEpoch)));
    return words;
  }

  /** What {@link #words} gave; null for none. */
  public static @Nullable Group of(List<String> words) {
    if (words.isEmpty()) {
      return null;
    }
    try {
      Iterator<String> next = words.iterator();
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
      while (next.hasNext()) {
        String name = next.next();
        long offset = Long.parseLong(next.next());
        String[] parts = name.split(":", 3);
        if (name.startsWith(BYPASSED) && parts.length == 3) {
          bypassed.add(new Bypassed(parts[2], Long.parseLong(parts[1]), offset));
        } else {
          candidates.put(name, offset);
        }
      }
      long committed = Objects.requireNonNullElse(candidates.remove(COMMITTED), 0L);
      long forcedEpoch = Objects.requireNonNullElse(candidates.remove(FORCED), 0L);
      return new Group(
          id, epoch, version, leader, members, candidates, committed, forcedEpoch, bypassed);
    } catch (NumberFormatException | NoSuchElementException e) {
      throw new IllegalArgumentException("invalid group state: " + words, e);
    }
  }
}
