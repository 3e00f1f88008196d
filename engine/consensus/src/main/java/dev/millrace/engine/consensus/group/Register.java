package dev.millrace.engine.consensus.group;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The voters' replicated state machine, which holds all groups. Each voter applies the same
 * proposals in the same order and reaches the same state.
 *
 * <p>Changed by one thread; any thread may call {@link #find} and {@link #all}.
 */
public final class Register {
  private static final Logger LOG = LoggerFactory.getLogger(Register.class);
  private static final int GROUPS_MAX = 10_000;

  private volatile Map<String, Group> groups = Map.of();

  /** The group of that name; null when there is none. */
  public @Nullable Group find(String name) {
    return groups.get(name);
  }

  /** All groups by their names. */
  public Map<String, Group> all() {
    return groups;
  }

  /** Applies or refuses a proposal. */
  public Answer decide(Proposal proposal) {
    String name = proposal.group();
    Group current = groups.get(name);
    Group next = current == null ? created(proposal) : changed(current, proposal);
    if (next == null) {
      return new Answer(false, current);
    }
    String broken = current == null ? null : current.brokenBy(next);
    if (broken != null) {
      LOG.error("Refusing {}, because {}; please report it", proposal, broken);
      return new Answer(false, current);
    }
    if (!next.equals(current)) {
      Map<String, Group> changed = new TreeMap<>(groups);
      changed.put(name, next);
      groups = Collections.unmodifiableMap(changed);
    }
    return new Answer(true, next);
  }

  private @Nullable Group created(Proposal proposal) {
    return proposal instanceof Proposal.Lead request
            && (request.epoch() == 1 || request.forced())
            && groups.size() < GROUPS_MAX
        ? Group.createdBy(request.leader(), request.id(), request.epoch())
        : null;
  }

  private @Nullable Group changed(Group current, Proposal proposal) {
    return switch (proposal) {
      case Proposal.Stand request ->
          mayStand(current, request.id(), request.epoch(), request.node())
              ? current.withCandidate(request.node(), request.offset())
              : null;
      case Proposal.Bypass request ->
          mayStand(current, request.id(), request.epoch(), request.node())
              ? current.withCandidate(Group.BYPASSING + request.node(), request.offset())
              : null;
      case Proposal.Lead request -> {
        if (!request.id().equals(current.id())) {
          yield null;
        }
        if (request.epoch() == current.epoch() && request.leader().is(current.leader())) {
          yield current;
        }
        if (request.epoch() != current.epoch() + 1) {
          yield null;
        }
        if (request.forced()) {
          yield current.ledAloneBy(request.leader());
        }
        yield mayLead(current, request) ? current.ledBy(request.leader()) : null;
      }
      case Proposal.RosterChange request -> {
        Roster next = current.roster().after(request, current.members());
        yield next != null && request.id().equals(current.id()) ? current.withRoster(next) : null;
      }
      case Proposal.Admit request ->
          leads(current, request.id(), request.version(), request.by())
              ? current.with(request.node(), request.address())
              : null;
      case Proposal.Checkpoint request ->
          leads(current, request.id(), request.version(), request.by())
              ? current.committedUpTo(request.offset())
              : null;
      case Proposal.Dismiss request ->
          leads(current, request.id(), request.version(), request.by())
                  && !request.node().equals(current.leader().node())
              ? current.without(request.node())
              : null;
    };
  }

  /** Whether a node may be a candidate: it must be a member of the group in the current epoch. */
  private boolean mayStand(Group current, String id, long epoch, String node) {
    return id.equals(current.id()) && epoch == current.epoch() && current.has(node);
  }

  /**
   * Whether a node may be elected. It must be an in-sync member and have reached the recorded
   * commit offset, which rules out a disk restored from an old snapshot.
   */
  private boolean mayLead(Group current, Proposal.Lead request) {
    String node = request.leader().node();
    return current.has(node) && Math.max(0, current.reported(node)) >= current.committed();
  }

  /**
   * Whether a proposal comes from the current leader and is up to date. The sender must not have
   * restarted since its election, and must know the current group version.
   */
  private boolean leads(Group current, String id, long version, Leader by) {
    return id.equals(current.id()) && version == current.version() && by.is(current.leader());
  }

  /** Serializes all groups for {@link #restore}. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    groups.forEach((name, group) -> lines.add(name + " " + String.join(" ", group.tokens())));
    return lines;
  }

  /** Replaces the state with the output of {@link #lines}. */
  public void restore(List<String> lines) {
    Map<String, Group> restored = new TreeMap<>();
    for (String line : lines) {
      List<String> tokens = List.of(line.split(" ", -1));
      Group group = Group.of(tokens.subList(1, tokens.size()));
      if (group != null) {
        restored.put(tokens.getFirst(), group);
      }
    }
    groups = Collections.unmodifiableMap(restored);
  }
}
