package dev.millrace.engine.consensus.member;

import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.consensus.group.Group;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A passive stub server whose state is set by the test. */
class StubHost implements Host {
  long nanos;
  long end;
  long durable;
  long written;
  long received = -1;
  boolean hasData;
  boolean isComplete = true;
  boolean hasFailedCommand;
  boolean isDiskLost;
  long lastHeard;
  long silence = -1;
  String followed = "";
  boolean leads;
  Verdict verdict = Verdict.UNRELATED;
  int earlyTicks;

  /** Delivers the replies to messages. */
  Executor network = Runnable::run;

  final Map<String, Message> lastSent = new HashMap<>();
  final List<Follower> followers = new ArrayList<>();
  final List<String> logLines = new ArrayList<>();

  void advance(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long end() {
    return end;
  }

  @Override
  public long durable() {
    return durable;
  }

  @Override
  public long written() {
    return written;
  }

  @Override
  public long received() {
    return received;
  }

  @Override
  public boolean hasData() {
    return hasData;
  }

  @Override
  public boolean hasWrites() {
    return hasData;
  }

  @Override
  public boolean mayBePromoted() {
    return isComplete;
  }

  @Override
  public boolean isDiskFailing() {
    return isDiskLost;
  }

  @Override
  public String address() {
    return "here:1";
  }

  @Override
  public void awaitLeader() {
    followed = "";
    leads = false;
    silence = -1;
  }

  @Override
  public long lastHeard() {
    return lastHeard;
  }

  @Override
  public void follow(String address, Message.Hello hello) {
    followed = address;
  }

  @Override
  public long leaderIdleNanos() {
    return silence;
  }

  @Override
  public void elected(Group group) {}

  @Override
  public void lead() {
    leads = true;
  }

  @Override
  public long requestAcks() {
    end++;
    return end;
  }

  @Override
  public List<Follower> followers() {
    return followers;
  }

  @Override
  public void failHeldReplies() {}

  @Override
  public void tickSoon() {
    earlyTicks++;
  }

  @Override
  public String replicationId() {
    return "history";
  }

  @Override
  public boolean contains(String replicationId, long offset) {
    return replicationId.equals(replicationId()) && offset <= end;
  }

  @Override
  public boolean hasFailedCommand() {
    return hasFailedCommand;
  }

  @Override
  public int minReplicas() {
    return 0;
  }

  @Override
  public void send(String address, Message message, Consumer<Verdict> then) {
    lastSent.put(address, message);
    network.execute(() -> then.accept(verdict));
  }

  @Override
  public String newName() {
    return "renamed";
  }

  @Override
  public void warn(String text) {
    logLines.add(text);
  }

  @Override
  public void saveIdentity(NodeIdentity identity) {}

  @Override
  public void info(String text) {
    logLines.add(text);
  }

  @Override
  public void after(long delayNanos, Runnable task) {
    throw new AssertionError("no follower serves reads here");
  }

  @Override
  public boolean servesFollowerReads() {
    return false;
  }

  @Override
  public Profile profile() {
    return Profile.UNKNOWN;
  }

  @Override
  public boolean isLinkUp() {
    return silence >= 0;
  }

  @Override
  public void confirmReads(String address, Message.Reads reads, Consumer<Verdict> then) {
    then.accept(verdict);
  }

  @Override
  public void failReads(String error) {
    logLines.add(error);
  }

  @Override
  public boolean isInShard(Follower follower) {
    return true;
  }

  @Override
  public boolean isInCluster() {
    return false;
  }

  @Override
  public String takeSlotsRead() {
    return "";
  }

  @Override
  public boolean ownsSlots(String slots) {
    return true;
  }

  @Override
  public void disconnectClients() {}

  @Override
  public long wallMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanos());
  }

  @Override
  public DismissSlow dismissSlow() {
    return DismissSlow.DEGRADED;
  }
}
