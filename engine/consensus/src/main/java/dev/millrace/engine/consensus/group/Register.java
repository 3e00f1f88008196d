package dev.millrace.engine.consensus.group;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The voters' replicated state machine, which holds all groups. Each voter applies the same
 * proposals in the same order and reaches the same state.
 *
 * <p>Changed by one thread; any thread may call {@link #find} and {@link #all}.
 */
public class Register {
  private static final int GROUPS_MAX = 10_000;

  private volatile Map<String, Group> groups = Map.of();

  /** The group of that name; null when there is none. */
  public final @Nullable Group find(String name) {
    return groups.get(name);
  }

  /** All groups by their names. */
  public final Map<String, Group> all() {
    return groups;
  }

  /** Applies or refuses a proposal. */
  public final Answer decide(Proposal proposal) {
    String name = proposal.group();
    Group present = groups.get(name);
    Group next = present == null ? founded(proposal) : changed(present, proposal);
    if (next == null) {
      return new Answer(false, present);
    }
    if (!next.equals(present)) {
      Map<String, Group> changed = new TreeMap<>(groups);
      changed.put(name, next);
      groups = Collections.unmodifiableMap(changed);
    }
    return new Answer(true, next);
  }

  private @Nullable Group founded(Proposal proposal) {
    return proposal instanceof Proposal.Lead asked
            && (asked.epoch() == 1 || asked.byForce())
            && groups.size() < GROUPS_MAX
        ? Group.foundedBy(asked.leader(), asked.id(), asked.epoch())
        : null;
  }

  private @Nullable Group changed(Group present, Proposal proposal) {
    return switch (proposal) {
      case Proposal.Stand asked ->
          mayStand(present, asked.id(), asked.epoch(), asked.node())
              ? present.standing(asked.node(), asked.offset())
              : null;
      case Proposal.Bypass asked ->
          mayStand(present, asked.id(), asked.epoch(), asked.node())
              ? present.standing(Group.BYPASSING + asked.node(), asked.offset())
              : null;
      case Proposal.Lead asked -> {
        if (!asked.id().equals(present.id())) {
          yield null;
        }
        if (asked.epoch() == present.epoch() && asked.leader().is(present.leader())) {
          yield present;
        }
        if (asked.epoch() != present.epoch() + 1) {
          yield null;
        }
        if (asked.byForce()) {
          yield present.ledAloneBy(asked.leader());
        }
        yield mayLead(present, asked) ? present.ledBy(asked.leader()) : null;
      }
      case Proposal.Admit asked ->
          leads(present, asked.id(), asked.version(), asked.by())
              ? present.with(asked.node(), asked.address())
              : null;
      case Proposal.Checkpoint asked ->
          leads(present, asked.id(), asked.version(), asked.by())
              ? present.committedUpTo(asked.offset())
              : null;
      case Proposal.Dismiss asked ->
          leads(present, asked.id(), asked.version(), asked.by())
                  && !asked.node().equals(present.leader().node())
              ? present.without(asked.node())
              : null;
    };
  }

  /** Whether a node may be a candidate: it must be a member of the group in the current epoch. */
  protected boolean mayStand(Group present, String id, long epoch, String node) {
    return id.equals(present.id()) && epoch == present.epoch() && present.has(node);
  }

  /**
   * Whether a node may be elected. It must be an in-sync member and have reached the recorded
   * commit offset, which rules out a disk restored from an old snapshot.
   */
  protected boolean mayLead(Group present, Proposal.Lead asked) {
    String node = asked.leader().node();
    return present.has(node) && Math.max(0, present.reported(node)) >= present.committed();
  }

  /**
   * Whether a proposal comes from the current leader and is up to date. The sender must not have
   * restarted since its election, and must know the current group version.
   */
  protected boolean leads(Group present, String id, long version, Leader by) {
    return id.equals(present.id()) && version == present.version() && by.is(present.leader());
  }

  /** Serializes all groups for {@link #restore}. */
  public final List<String> lines() {
    List<String> lines = new ArrayList<>();
    groups.forEach((name, group) -> lines.add(name + " " + String.join(" ", group.words())));
    return lines;
  }

  /** Replaces the state with the output of {@link #lines}. */
  public final void restore(List<String> lines) {
    Map<String, Group> restored = new TreeMap<>();
    for (String line : lines) {
      List<String> words = List.of(line.split(" ", -1));
      Group group = Group.of(words.subList(1, words.size()));
      if (group != null) {
        restored.put(words.getFirst(), group);
      }
    }
    groups = Collections.unmodifiableMap(restored);
  }
}
