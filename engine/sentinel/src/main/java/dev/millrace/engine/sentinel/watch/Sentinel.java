package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The Sentinel state machine: monitored masters, periodic work and command handling.
 *
 * <p>Owned by: one thread, which calls every method here.
 */
public final class Sentinel {
  private final World world;
  private final Self self = new Self();
  private final Names names;
  private final Scripts scripts;
  private final StateFileWriter stateFile;
  private final Events events;
  private final Roster roster;
  private final Tilt tilt;
  private final Hellos hellos;
  private final Rounds rounds;
  private final TargetedFailovers targeted;
  private final SentinelQueries queries;

  /** Creates a Sentinel that monitors nothing yet. */
  public Sentinel(World world) {
    this.world = world;
    Clock clock = new Clock(world);
    names = new Names(world);
    scripts = new Scripts(world, clock);
    stateFile = new StateFileWriter(world::save, clock::now);
    events = new Events(world, names, scripts);
    roster = new Roster(world, clock, names, events);
    tilt = new Tilt(world, clock);
    Votes votes = new Votes(world, clock, self, stateFile, events);
    MasterSwitch succession = new MasterSwitch(clock, names, roster, events, scripts, stateFile);
    hellos = new Hellos(clock, self, names, roster, votes, events, stateFile, succession);

    InstanceCommands commands = new InstanceCommands(names);
    Failovers failovers =
        new Failovers(
            world,
            self,
            stateFile,
            events,
            new Candidacy(world, clock, self, votes, stateFile, events),
            new Promotion(clock, events, commands),
            new ReplicaReconfiguration(clock, names, events, commands),
            succession);
    Corrections corrections = new Corrections(clock, names, events, commands);
    Reports reports =
        new Reports(clock, names, roster, events, stateFile, tilt, failovers, corrections);
    rounds =
        new Rounds(
            roster,
            tilt,
            new Contact(world, clock, self, names, events, hellos),
            new InstancePoller(world, clock, self, names, reports),
            new DownDetector(clock, events),
            failovers,
            new Inquiry(world, clock, self, names, stateFile),
            new TwoMasters(events));
    targeted = new TargetedFailovers(clock, names, tilt, failovers);

    queries = new SentinelQueries(clock, self, names, roster, scripts, stateFile);
    new Changes(world, clock, self, names, roster, events, stateFile, succession)
        .declare(queries, failovers, targeted);
    DownQuery downQuestion = new DownQuery(names, roster, tilt, votes, stateFile);
    queries.addAsync("is-master-down-by-addr", 5, downQuestion::answer);
    queries.addAsync("is-primary-down-by-addr", 5, downQuestion::answer);
    Candidates candidates = new Candidates(clock, names);
    queries.add("candidates", 2, args -> candidates.of(queries.master(args)));
    queries.add("events", 1, _ -> world.recentEvents().answer());
  }

  /**
   * Loads the configuration.
   *
   * @param lines the arguments of every {@code sentinel} directive, in the file's order
   * @throws ConfigurationError if a line is invalid
   */
  public void configure(List<List<String>> lines) {
    new ConfigurationReader(world, self, names, roster).read(lines);
  }

  /** The current state, in the form that {@link #configure} accepts. */
  public List<List<String>> lines() {
    return new ConfigurationWriter(self, names, roster).lines();
  }

  /** Starts monitoring. */
  public void start() {
    if (self.id.isEmpty()) {
      StringBuilder id = new StringBuilder();
      while (id.length() < Self.ID_LENGTH) {
        id.append(Character.forDigit(world.random(16), 16));
      }
      self.id = id.toString();
      stateFile.save(stateFile.changed(), failure -> {});
    }
    roster.restartClocks();
    world.log(Level.WARNING, "Sentinel ID is " + self.id);
    for (Master master : roster.masters()) {
      events.emit(Level.WARNING, "+monitor", master, "quorum " + master.settings.quorum);
    }
    tilt.restart();
  }

  /** Runs the periodic work; called 10 to 20 times a second. */
  public void tick() {
    rounds.tick();
    targeted.tick();
    scripts.tick();
    stateFile.writeIfDue();
  }

  /**
   * Runs a SENTINEL command. The reply is deferred if the config file must be saved first.
   *
   * @param args the arguments after SENTINEL
   */
  public void handle(List<String> args, Consumer<Reply> onReply) {
    queries.handle(args, onReply);
  }

  /** Processes another Sentinel's hello message. */
  public void hello(String message) {
    hellos.process(message, false);
  }

  /** The names of the monitored masters. */
  public List<String> masterNames() {
    return roster.masters().stream().map(Master::name).toList();
  }

  /** The fields of the Sentinel section of INFO. */
  public Map<String, String> info() {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("sentinel_masters", Integer.toString(roster.masters().size()));
    fields.put("sentinel_tilt", tilt.isOn() ? "1" : "0");
    fields.put("sentinel_tilt_since_seconds", Long.toString(tilt.seconds()));
    fields.put("sentinel_running_scripts", Integer.toString(scripts.running()));
    fields.put("sentinel_scripts_queue_length", Integer.toString(scripts.calls().size()));
    int crashes = self.crashes.stream().mapToInt(Self.Crash::flag).sum();
    fields.put("sentinel_simulate_failure_flags", Integer.toString(crashes));
    long contested =
        roster.masters().stream().filter(one -> TwoMasters.secondOf(one) != null).count();
    if (contested > 0) {
      fields.put("two_masters", Long.toString(contested));
    }
    int number = 0;
    for (Master master : roster.masters()) {
      fields.put("master" + number++, summary(master));
    }
    return fields;
  }

  private String summary(Master master) {
    String status = master.isObjectivelyDown ? "odown" : master.isDown ? "sdown" : "ok";
    Address address = master.address;
    return String.format(
        "name=%s,status=%s,address=%s:%d,slaves=%d,sentinels=%d",
        master.name(),
        status,
        names.announced(address),
        address.port(),
        master.replicas.size(),
        master.peers.size() + 1);
  }
}
