package dev.millrace.engine.sentinel.watch;

/** Runs the periodic work for every monitored instance. */
final class Rounds {
  private final Roster roster;
  private final Tilt tilt;
  private final Contact contact;
  private final InstancePoller questions;
  private final DownDetector judgement;
  private final Failovers failovers;
  private final Inquiry inquiry;
  private final TwoMasters twoMasters;

  Rounds(
      Roster roster,
      Tilt tilt,
      Contact contact,
      InstancePoller questions,
      DownDetector judgement,
      Failovers failovers,
      Inquiry inquiry,
      TwoMasters twoMasters) {
    this.roster = roster;
    this.tilt = tilt;
    this.contact = contact;
    this.questions = questions;
    this.judgement = judgement;
    this.failovers = failovers;
    this.inquiry = inquiry;
    this.twoMasters = twoMasters;
  }

  void tick() {
    tilt.tick();
    for (Master master : roster.masters()) {
      tick(master);
      if (!tilt.isOn()) {
        // Inquiry.tick discards the other Sentinels' stale replies, so it must run before the
        // quorum is counted.
        inquiry.tick(master);
        judgement.checkQuorum(master);
        failovers.tick(master);
      }
      master.replicas.forEach(this::tick);
      master.replicas.forEach(twoMasters::tick);
      master.peers.forEach(this::tick);
    }
  }

  private void tick(Instance instance) {
    if (instance.link.isReleased()) {
      return;
    }
    contact.tick(instance);
    questions.tick(instance);
    if (!tilt.isOn()) {
      judgement.tick(instance);
    }
  }
}
