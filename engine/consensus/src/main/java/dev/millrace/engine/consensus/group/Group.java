package dev.millrace.engine.consensus.group;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the voters know of some nodes that share one stream.
 *
 * <p>Every member has on its disk whatever the group has told a client: the leader waits for all of
 * them. So any member may lead next, and nobody else may.
 *
 * @param id made with the group; nodes remember it, so that they join no other by mistake
 * @param epoch counts the leaders
 * @param version counts what leaders have changed, so that a proposal which comes late is none any
 *     more; each epoch has numbers of its own
 * @param leader who was named last
 * @param members their addresses by their names, the leader's among them
 * @param candidates members that would take the place of a lost leader: where their streams end
 */
public record Group(
    String id,
    long epoch,
    long version,
    Leader leader,
    SortedMap<String, String> members,
    SortedMap<String, Long> candidates) {
  public Group {
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    candidates = Collections.unmodifiableSortedMap(new TreeMap<>(candidates));
  }

  /** One that begins with its leader, in that epoch. */
  static Group foundedBy(Leader leader, String id, long epoch) {
    return new Group(id, epoch, first(epoch), leader, aloneAmongMembers(leader), new TreeMap<>());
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
    return new Group(id, epoch, version + 1, leader, more, candidates);
  }

  /** The same without that member. */
  Group without(String node) {
    SortedMap<String, String> fewer = new TreeMap<>(members);
    fewer.remove(node);
    return new Group(id, epoch, version + 1, leader, fewer, candidates);
  }

  /** The same with a candidate. */
  Group standing(String node, long offset) {
    SortedMap<String, Long> more = new TreeMap<>(candidates);
    more.put(node, offset);
    return new Group(id, epoch, version, leader, members, more);
  }

  /** The next epoch: the leader before is no member any more, unless it leads again. */
  Group ledBy(Leader next) {
    SortedMap<String, String> left = new TreeMap<>(members);
    left.remove(leader.node());
    left.put(next.node(), next.address());
    return new Group(id, epoch + 1, first(epoch + 1), next, left, new TreeMap<>());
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
      while (next.hasNext()) {
        candidates.put(next.next(), Long.parseLong(next.next()));
      }
      return new Group(id, epoch, version, leader, members, candidates);
    } catch (NumberFormatException | NoSuchElementException e) {
      throw new IllegalArgumentException("invalid group state: " + words, e);
    }
  }
}
