package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.failover.Faults.Fault;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** Plays incidents on a shard. Each begins and ends with all servers in agreement. */
final class Incidents {
  /** How long a replica that has returned catches up before the next step. */
  private static final Duration RETURN = Duration.ofMillis(1500);

  private final Shard shard;
  private final FailoverMechanism mechanism;
  private final Model model;
  private final Writer writer;
  private final Faults faults;
  private final Recovery recovery;
  private final Draw draw;
  private final Consumer<String> tally;
  private final List<Fault> noise = new ArrayList<>();

  /** Never falls, because the delays after a failed election outlast an incident. */
  private Disturbance disturbance = Disturbance.NONE;

  /** The writes that must survive the present incident, unless there are random faults. */
  private final List<Version> safe = new ArrayList<>();

  Incidents(Shard shard, Draw draw, Consumer<String> tally) throws Exception {
    this.shard = shard;
    this.draw = draw;
    this.tally = tally;
    mechanism = shard.mechanism;
    model = new Model(shard);
    shard.start(model::promoted);
    writer = new Writer(shard, draw.split());
    faults = new Faults(shard, model, draw.split());
    recovery = new Recovery(shard, model, writer);
    var _ = shard.world.spawn("model", model::run);
    var _ = shard.world.spawn("writer", writer::run);
    recovery.awaitAgreement(Disturbance.ELECTIONS);
  }

  void play(Incident incident, Disturbance background) {
    shard.world.trace("=== " + incident);
    safe.add(model.master().version());
    // Let every server fsync that write.
    sleep(draw.millis(1500, 2500));
    if (background == Disturbance.RANDOM_FAULTS) {
      addNoise();
    }
    switch (incident) {
      case LOST_MASTER -> loseMaster();
      case CATCH_UP -> loseMasterDuringCatchUp();
      case CATCH_UP_WITHIN_LIMIT -> loseMasterWhileAllCatchUp(ageWithinLimit());
      case CATCH_UP_BEYOND_LIMIT -> loseMasterWhileAllCatchUp(ageBeyondLimit());
      case ABSENCE_WITHIN_LIMIT -> loseMasterWhileAllAreAway(ageWithinLimit(), faults::detach);
      case ABSENCE_BEYOND_LIMIT -> loseMasterWhileAllAreAway(ageBeyondLimit(), faults::detach);
      case NO_ROUTE -> loseMasterWhileAllAreAway(ageBeyondLimit(), faults::cutFromMaster);
      case LOST_SUCCESSOR -> loseSuccessor(faults::freeze);
      case MISSED_FAILOVER -> loseSuccessor(faults::lose);
      case EVICTION -> promoteAfterEviction();
      case EVICTION_OF_NEEDED_KEYS -> {
        writer.addRenames();
        promoteAfterEviction();
      }
      case LATE_REPLICAS -> loseAllMembers();
      case CLOCK_JUMP -> loseMasterAtClockJump();
      case EMPTY_SURVIVOR -> leaveEmptyReplica();
      case EXCLUDED_SURVIVOR -> leaveExcludedReplica();
      case FORMER_MASTER -> leaveFormerMaster();
      case HANDOVER -> handOver();
      case STALE_HANDOVER -> refuseHandover();
      case RESTART -> restartMaster();
      case CHAOS -> injectChaos();
      case MINORITY_REPLICA -> leaveMinorityReplica();
    }
    repair();
    for (Version version : safe) {
      require(
          model.master().version().includes(version), "the acknowledged " + version + " is lost");
    }
    safe.clear();
  }

  private void loseMaster() {
    if (draw.oneIn(3)) {
      faults.lose(draw.of(model.replicas()).service);
    }
    if (mechanism.arbiters().size() > mechanism.quorum() && draw.oneIn(3)) {
      faults.kill(draw.of(mechanism.arbiters()));
    }
    keepMasterFor(draw.millis(100, 5000));
    if (draw.oneIn(3)) {
      disturb(Disturbance.RANDOM_FAULTS);
      noise.add(faults.crashInElection());
    }
    faults.lose(model.master().service);
    expectFailover();
  }

  private void loseMasterDuringCatchUp() {
    catchUpSlowly(
        List.of(draw.of(model.replicas())), Shard.MAX_STALENESS.plus(draw.millis(500, 5000)));
    // The replica that lags may be within the limit, but a current one must be preferred.
    model.replicas().stream()
        .filter(model::isFit)
        .filter(model::isInSync)
        .forEach(replica -> safe.add(replica.version()));
    sleep(Duration.ofMillis(200));
    faults.lose(model.master().service);
    expectFailover();
    endThrottling();
  }

  private Duration ageWithinLimit() {
    return mechanism.ageLimit().minus(Model.TOLERANCE).minus(draw.millis(1500, 4000));
  }

  private Duration ageBeyondLimit() {
    return mechanism.ageLimit().plus(Model.TOLERANCE).plus(draw.millis(1000, 3000));
  }

  private void loseMasterWhileAllCatchUp(Duration age) {
    catchUpSlowly(model.replicas(), age.minus(RETURN));
    faults.lose(model.master().service);
    expectFailover();
    endThrottling();
  }

  private void loseMasterWhileAllAreAway(Duration age, Function<Member, Fault> keepAway) {
    List<Fault> absences = model.replicas().stream().map(keepAway).toList();
    keepMasterFor(age);
    faults.lose(model.master().service);
    sleep(draw.millis(10, 3000));
    absences.forEach(Fault::repair);
    disturb(Disturbance.ELECTIONS);
    expectFailover();
  }

  private void loseSuccessor(Function<Service, Fault> keepAway) {
    Service survivor = draw.of(model.replicas()).service;
    Fault absence = keepAway.apply(survivor);
    faults.lose(model.master().service);
    awaitPromotion();
    sleep(draw.millis(20, 2000));
    faults.lose(model.master().service);
    absence.repair();
    disturb(Disturbance.ELECTIONS);
    expectFailover();
  }

  private void promoteAfterEviction() {
    // A master would replicate its evictions, so no failover may happen before they have ended.
    if (!noise.isEmpty()) {
      repair();
    }
    for (Member replica : draw.oneIn(3) ? draw.someOf(model.replicas()) : model.replicas()) {
      replica.allowEviction();
      replica.service.call("CONFIG", "SET", "replica-ignore-maxmemory", "no", "maxmemory", "1");
      sleep(Duration.ofMillis(500));
      replica.service.call("CONFIG", "SET", "maxmemory", "1gb");
    }
    keepMasterFor(draw.millis(500, 3000));
    faults.lose(model.master().service);
    expectFailover();
    sleep(draw.millis(300, 3000));
    Service master = model.master().service;
    (draw.oneIn(2) ? faults.stop(master) : faults.kill(master)).repair();
  }

  private void loseAllMembers() {
    faults.kill(model.master().service);
    List<Fault> absences =
        model.replicas().stream().map(replica -> faults.lose(replica.service)).toList();
    sleep(ageBeyondLimit());
    absences.forEach(Fault::repair);
    disturb(Disturbance.ELECTIONS);
    expectFailover();
  }

  private void loseMasterAtClockJump() {
    faults.lose(model.master().service);
    mechanism.arbiters().forEach(faults::jumpClock);
    disturb(Disturbance.RANDOM_FAULTS);
    expectFailover();
  }

  private void leaveEmptyReplica() {
    Member survivor = draw.of(model.replicas());
    leaveOnly(survivor, faults.wipe(survivor.service));
  }

  private void leaveExcludedReplica() {
    if (!noise.isEmpty()) {
      repair();
    }
    Member survivor = draw.of(model.replicas());
    configure(survivor, mechanism.exclusion().getFirst(), mechanism.exclusion().getLast());
    model.exclude(survivor);
    leaveOnly(survivor, faults.kill(survivor.service));
  }

  private void leaveFormerMaster() {
    Member survivor = model.master();
    Fault absence = faults.lose(survivor.service);
    expectFailover();
    sleep(Model.TOLERANCE.plus(draw.millis(1000, 3000)));
    leaveOnly(survivor, absence);
  }

  /** By its own measure, the survivor's data is current until the end. */
  private void leaveMinorityReplica() {
    // The manual says that a Sentinel underestimates this age after a restart.
    if (!noise.isEmpty()) {
      repair();
    }
    Member survivor = draw.of(model.replicas());
    Fault partition =
        faults.cut(List.of(model.master().service, survivor.service), shard.services());
    awaitPromotion();
    sleep(ageBeyondLimit());
    disturb(Disturbance.ELECTIONS);
    leaveOnly(survivor, partition);
  }

  private void leaveOnly(Member survivor, Fault absence) {
    shard.members.stream()
        .filter(member -> member != survivor)
        .forEach(member -> faults.kill(member.service));
    absence.repair();
    expectFailover();
  }

  private void refuseHandover() {
    // The replicas fall behind only if the master accepts writes without them.
    Member master = model.master();
    configure(master, "min-replicas-to-write", "0");
    catchUpSlowly(model.replicas(), Shard.MAX_STALENESS.plus(draw.millis(1000, 2000)));
    configure(master, "min-replicas-to-write", Integer.toString(shard.minReplicasToWrite));
    model.override();
    Reply reply = mechanism.handOver(draw.of(model.replicas()));
    require(reply instanceof Reply.Failure, "a planned failover to a stale replica begins");
    endThrottling();
  }

  private void handOver() {

    Member target = draw.of(model.replicas());
    boolean isPossible = model.isFit(target);
    int firstWrite = writer.acknowledged.size();
    int promotions = model.promotions();
    shard.route(target.service, model.master().service).delay(draw.millis(1, 60));
    writer.hurry(Duration.ofMillis(600));
    model.override();
    Reply reply = mechanism.handOver(target);
    awaitPromotion(promotions);
    require(
        !isPossible || model.promotions() > promotions,
        "the planned failover does not happen: " + reply);
    expectFailover();
    writer.acknowledged.stream().skip(firstWrite).forEach(write -> safe.add(write.version()));
  }

  private void restartMaster() {
    Service master = model.master().service;
    if (noise.isEmpty() && disturbance == Disturbance.NONE && draw.oneIn(2)) {
      faults.wipe(master).repair();
      awaitPromotion();
    } else {
      (draw.oneIn(2) ? faults.stop(master) : faults.kill(master)).repair();
    }
    expectFailover();
  }

  private void injectChaos() {
    for (int i = draw.between(1, 3); i > 0; i--) {
      addNoise();
    }
    sleep(draw.millis(3000, 15_000));
    if (draw.oneIn(2)) {
      faults.lose(model.master().service);
    }
    expectFailover();
  }

  /** Keeps replicas away, and lets them return to more of the stream than they can soon receive. */
  private void catchUpSlowly(List<Member> replicas, Duration absence) {
    List<Fault> absences =
        replicas.stream()
            .map(replica ->
                draw.oneIn(2) ? faults.stop(replica.service) : faults.kill(replica.service))
            .toList();
    writer.pad(model.master(), 320);
    keepMasterFor(absence);
    shard.members.forEach(member -> configure(member, "repl-transfer-max-rate", "8kb"));
    absences.forEach(Fault::repair);
    keepMasterFor(RETURN);
  }

  private void endThrottling() {
    faults.repairAll();
    sleep(Duration.ofMillis(500));
    shard.members.forEach(member -> configure(member, "repl-transfer-max-rate", "0"));
  }

  private static void configure(Member member, String directive, String value) {
    member.service.call("CONFIG", "SET", directive, value);
    member.service.call("CONFIG", "REWRITE");
  }

  /** Checks that faults of replicas cause no failover, and no reads that are too stale. */
  private void keepMasterFor(Duration duration) {
    Member master = model.master();
    sleep(duration);
    require(model.master() == master, "the healthy master " + master + " is replaced");
    if (!shard.servesStaleData) {
      for (Member replica : model.replicas()) {
        if (replica.service.isReady()
            && model.ageOf(replica.version()).compareTo(Shard.MAX_STALENESS.plusSeconds(1)) > 0) {
          tally.accept("stale read refused");
          require(
              replica.service.call("DBSIZE") instanceof Reply.Failure,
              replica + " serves stale reads");
        }
      }
    }
  }

  /**
   * Ends the random faults, and requires that writes resume if they can. Otherwise gives the
   * arbiters the time to promote a replica that they must not.
   */
  private void expectFailover() {
    if (!noise.isEmpty()) {
      sleep(draw.millis(2000, 8000));
      noise.forEach(Fault::repair);
      noise.clear();
    }
    // Let the servers that have just returned load their data.
    sleep(Duration.ofMillis(500));
    if (recovery.isPossible()) {
      tally.accept("writes resumed after disturbance " + disturbance);
      recovery.awaitWrites(disturbance);
      return;
    }
    List<Member> survivors =
        model.replicas().stream().filter(replica -> shard.isHealthy(replica.service)).toList();
    boolean mustRefuse =
        !survivors.isEmpty()
            && survivors.stream().noneMatch(replica -> model.refusalOf(replica).isEmpty());
    tally.accept(mustRefuse ? "promotion refused" : "either outcome allowed");
    awaitPromotion();
    disturb(Disturbance.ELECTIONS);
    if (mustRefuse && draw.oneIn(3)) {
      model.override();
      safe.clear();
      shard.world.trace("the operator forces a failover: " + mechanism.force(draw.of(survivors)));
      awaitPromotion();
    }
  }

  private void awaitPromotion() {
    awaitPromotion(model.promotions());
  }

  /** Waits for a further promotion, but no longer than an undisturbed one takes. */
  private void awaitPromotion(int before) {
    long endNanos = shard.world.nanos() + mechanism.outageLimit(Disturbance.NONE).toNanos();
    while (model.promotions() == before && shard.world.nanos() < endNanos) {
      sleep(Duration.ofMillis(20));
    }
  }

  private void addNoise() {
    disturb(Disturbance.RANDOM_FAULTS);
    noise.add(faults.noise());
  }

  private void repair() {
    noise.clear();
    faults.repairAll();
    disturb(Disturbance.ELECTIONS);
    recovery.awaitAgreement(disturbance);
  }

  private void disturb(Disturbance level) {
    disturbance = Collections.max(List.of(disturbance, level));
  }

  /** Checks a guarantee that random faults suspend. */
  private void require(boolean holds, String failure) {
    InvariantViolation.unless(holds || disturbance == Disturbance.RANDOM_FAULTS, "%s", failure);
  }

  private void sleep(Duration duration) {
    shard.world.sleep(duration);
  }
}
