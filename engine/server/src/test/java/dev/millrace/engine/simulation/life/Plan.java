package dev.millrace.engine.simulation.life;

import static dev.millrace.engine.simulation.life.Plan.Persistence.AOF;
import static dev.millrace.engine.simulation.life.Plan.Persistence.RDB_FILE;

import dev.millrace.engine.simulation.scenario.Draw;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a seed plays.
 *
 * @param nodes the persistence of each node; the first is the master at the start
 * @param absentee the role in which a node leaves
 * @param events what happens until that node returns
 */
record Plan(List<Persistence> nodes, Role absentee, Absence absence, List<Event> events) {
  enum Persistence {
    AOF,
    RDB_FILE
  }

  enum Role {
    REPLICA,
    MASTER
  }

  enum Absence {
    STOPPED,
    KILLED,
    PARTITIONED
  }

  /** The first seeds play histories that few draws would produce, and one short absence. */
  private static final List<Plan> SCRIPTED =
      List.of(
          new Plan(
              List.of(AOF, AOF, AOF),
              Role.REPLICA,
              Absence.STOPPED,
              List.of(Event.LONG_CRASH, Event.FAILBACK, Event.DRAIN)),
          new Plan(
              List.of(RDB_FILE, RDB_FILE),
              Role.REPLICA,
              Absence.STOPPED,
              List.of(Event.MASTER_RESTART, Event.GROWTH, Event.MASTER_RESTART, Event.FLUSH)),
          new Plan(
              List.of(AOF, AOF),
              Role.REPLICA,
              Absence.PARTITIONED,
              List.of(Event.EXPIRY, Event.RETENTION)),
          new Plan(
              List.of(AOF, AOF, AOF),
              Role.MASTER,
              Absence.KILLED,
              List.of(Event.REPLACEMENT, Event.FAILOVER, Event.REPLACEMENT, Event.ARBITER_RESTART)),
          new Plan(
              List.of(AOF, AOF, AOF),
              Role.REPLICA,
              Absence.KILLED,
              List.of(Event.CRASH, Event.REPLICA_RESTART, Event.FAILBACK, Event.DRAIN)),
          new Plan(
              List.of(AOF, AOF, AOF),
              Role.REPLICA,
              Absence.STOPPED,
              List.of(Event.CRASH, Event.EMPTY_MASTER, Event.CRASH, Event.EMPTY_MASTER)),
          new Plan(
              List.of(AOF, AOF, AOF),
              Role.REPLICA,
              Absence.STOPPED,
              List.of(
                  Event.GROWTH,
                  Event.REPLACEMENT,
                  Event.FAILOVER,
                  Event.REPLACEMENT,
                  Event.FAILBACK,
                  Event.FAILOVER)),
          new Plan(
              List.of(AOF, AOF, AOF),
              Role.REPLICA,
              Absence.STOPPED,
              List.of(Event.PEAK, Event.REPLACEMENT, Event.REPLICA_RESTART, Event.FAILOVER)),
          new Plan(
              List.of(RDB_FILE, RDB_FILE, AOF, AOF),
              Role.REPLICA,
              Absence.KILLED,
              List.of(Event.SMALL_VOLUME, Event.SLOW_LOAD)));

  /** The nodes of other plans have a small {@code aof-retention-size}. */
  boolean hasDefaultRetention() {
    return events.contains(Event.PEAK);
  }

  static Plan of(long seed, Draw draw) {
    return seed >= 0 && seed < SCRIPTED.size()
        ? SCRIPTED.get((int) seed)
        : drawn(draw, seed % 4 == 0);
  }

  /** Few draws would keep an outage covered, so some plans have AOFs and let no retention pass. */
  private static Plan drawn(Draw draw, boolean keepsHistory) {
    int count = draw.of(List.of(2, 3, 3, 3, 3, 4));
    List<Persistence> kinds =
        keepsHistory ? List.of(AOF) : draw.someOf(List.of(Persistence.values()));
    List<Event> possible =
        Stream.of(Event.values())
            .filter(event -> count > 2 || !event.needsReplica())
            .filter(event -> !keepsHistory || !event.passesRetention())
            .toList();
    Stream<Event> events = Stream.generate(() -> draw.of(possible)).limit(draw.between(4, 10));
    return new Plan(
        Stream.generate(() -> draw.of(kinds)).limit(count).toList(),
        draw.oneIn(3) ? Role.MASTER : Role.REPLICA,
        draw.of(List.of(Absence.values())),
        Stream.concat(events, draw.oneIn(2) ? Stream.of(Event.FAILBACK) : Stream.of()).toList());
  }
}
