package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.World;
import java.util.ArrayList;
import java.util.List;

/**
 * The servers of a simulation: a master and up to two replicas. This class reports the roles that
 * the simulated {@link Operator} has assigned to the servers.
 */
final class Deployment {
  private final List<Member> members = new ArrayList<>();

  Deployment(World world, Draw draw) {
    Settings common = new Settings(draw);
    int count = draw.between(1, 3);
    for (String name : List.of("a", "b", "c").subList(0, count)) {
      Settings settings = draw.oneIn(4) ? new Settings(draw) : new Settings(common);
      if (!members.isEmpty() && settings.is("appendonly", "yes") && draw.oneIn(8)) {
        settings.set(Settings.DELAY, Integer.toString(draw.between(1, 3)));
      }
      Member member = new Member(world, name, settings, draw.split());
      if (!members.isEmpty()) {
        member.masterAddress((draw.oneIn(3) ? members.getLast() : members.getFirst()).address());
      }
      member.trace("at " + member.address() + " has " + member.settings);
      members.forEach(other ->
          world.route(member.host, other.host).buffers(draw.logUniform(4 << 10, 64 << 10)));
      members.add(member);
    }
  }

  List<Member> members() {
    return members;
  }

  Member master() {
    return members.stream()
        .filter(member -> member.masterAddress() == null)
        .findFirst()
        .orElseThrow();
  }

  List<Member> replicas() {
    return members.stream().filter(member -> member.masterAddress() != null).toList();
  }

  /** The member, its master, and so on. */
  List<Member> chainOf(Member member) {
    List<Member> chain = new ArrayList<>(List.of(member));
    String master = member.masterAddress();
    if (master != null) {
      chain.addAll(chainOf(at(master)));
    }
    return chain;
  }

  Member at(String address) {
    return members.stream()
        .filter(member -> member.address().equals(address))
        .findFirst()
        .orElseThrow();
  }

  /** Configures all other servers as replicas of {@code master}. */
  void setMaster(Member master) {
    members.forEach(
        member -> member.masterAddress(member.equals(master) ? null : master.address()));
  }

  /** Returns whether any of the events has happened to any server since the given time. */
  boolean since(long nanos, Event... any) {
    return members.stream().anyMatch(member -> member.events.since(nanos, any));
  }
}
