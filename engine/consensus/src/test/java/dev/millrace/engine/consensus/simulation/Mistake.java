package dev.millrace.engine.consensus.simulation;

import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_long;
import static java.lang.constant.ConstantDescs.CD_void;

import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Opcode;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A mistake to plant, the story that finds it, and the failure that it causes. Where a second
 * safeguard would hide the mistake, that is removed too.
 */
@SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
enum Mistake {
  A_REPLACED_NODE_STILL_COUNTS(
      "the leader counts", replace("group.Roster.afterStop", code -> code.aload(0).areturn())),
  NO_FOLLOWER_IS_SLOW("the slow", returns("member.FollowerPace.isSlow", false)),
  READERS_STAY("an idle reader", skip("LeaderClients.updateReads")),
  A_LEADER_IGNORES_ITS_HUNG_DISK("is dismissed", returns("member.DiskWatch.isBad", false)),
  A_FOLLOWERS_READ_DOES_NOT_WAIT("at a reply", returns("member.FollowerReads.ticketFor", 0)),
  THE_LEADERS_FSYNC_IS_SKIPPED(
      Story.UNEVEN_DISKS,
      "at a reply",
      replace(
          "ServerHost.durable",
          code ->
              code.aload(0)
                  .invokevirtual(type("ServerHost"), "end", MethodTypeDesc.of(CD_long))
                  .lreturn())),
  THE_FOLLOWERS_FSYNC_IS_SKIPPED(
      "at a reply", replace("ServerHost$ReplicaFollower.durable", code -> applied(code.aload(0)))),
  THE_FOLLOWERS_ARE_NOT_AWAITED(
      "at a reply", returns("ServerHost$ReplicaFollower.durable", Long.MAX_VALUE)),
  A_FOLLOWER_REPORTS_ITS_FSYNC_EARLY(
      Story.UNEVEN_DISKS,
      "at a reply",
      new Mutation("engine.following.link.ReplicaProgress", "durable", Mistake::reportApplied)),
  A_NODE_IS_ADMITTED_BEFORE_IT_CATCHES_UP(
      Story.A_SLOW_DISK_REJOINS, "after a decision", returns("member.InSync.isCaughtUp", true)),
  A_NEW_MEMBER_LACKS_AN_EARLIER_EPOCH(
      Story.A_SLOW_DISK_JOINS_A_NEW_LEADER,
      "after a decision",
      returns("member.InSync.isCaughtUp", true),
      replace("member.InSync.confirmed", code -> applied(code.aload(1)))),
  A_PENDING_ADMISSION_IS_FORGOTTEN(
      Story.A_LATE_ADMISSION,
      "after a decision",
      replace("member.InSync.lambda$refresh$0", Mistake::isLostNonMember)),
  A_NEW_LEADER_COMMITS_WHAT_IT_HAS(
      Story.TWO_LEADERS_ARE_LOST,
      "at a reply",
      replace("member.Leadership.committedOffset", Mistake::commitStartOffset)),
  A_FOLLOWER_SHOWS_AN_UNCOMMITTED_WRITE(
      Story.TWO_LEADERS_ARE_LOST, "at a reply", returns("member.Peers.mustCommitFirst", false)),
  A_WAITING_WRITE_NEEDS_NO_COPIES(
      Story.THE_REQUIRED_COPIES_ARE_LOST, "too few copies", skip("ServerHost.failHeldReplies")),
  A_DISMISSED_FOLLOWER_READS(
      Story.A_READERS_STREAM_IS_STUCK,
      "not linearizable",
      returns("member.InSync.wasInSyncFor", true)),
  A_DISMISSAL_IGNORES_THE_READ_LEASE(
      Story.A_READERS_STREAM_IS_STUCK,
      "not linearizable",
      returns("member.InSync.mayStillRead", false)),
  A_DISMISSED_NODE_LEADS(
      Story.A_DISMISSED_NODE_SURVIVES,
      "the elected",
      returns("member.Member.mayLead", true),
      returns("group.Register.mayStand", true),
      returns("group.Register.mayLead", true),
      replace("group.Group.brokenBy", code -> code.aconst_null().areturn())),
  EVERY_TAKEOVER_IS_FORCED(
      Story.A_DISMISSED_NODE_SURVIVES,
      "the elected",
      replace("member.Takeover.refuseOrForce", Mistake::force)),
  A_SUCCESSOR_IGNORES_THE_LEASE(
      Story.A_RUNNING_LEADER_IS_REPLACED, "two leaders", returns("ServerHost.lastHeard", 0)),
  A_DEPOSED_LEADER_KEEPS_ITS_REPLIES(
      Story.A_RUNNING_LEADER_IS_REPLACED,
      "at a reply",
      skip("ServerHost.failHeldReplies"),
      skip("LeaderClients.disconnect"),
      skip("marks.MarkedServer.discardHeldMessages")),
  A_LEASE_HAS_THE_LEADERS_LENGTH(
      Story.A_STALLED_LEADER_WAKES,
      "two leaders",
      replace(
          "member.InSync.lease",
          code -> code.aload(0).getfield(type("member.InSync"), "timeout", CD_long).lreturn())),
  A_LEADER_WITHOUT_A_QUORUM_KEEPS_ITS_FOLLOWERS(
      Story.A_LEADER_RECEIVES_NOTHING,
      "is dismissed",
      skip("ServerHost$ReplicaFollower.disconnect")),
  A_PLANNED_STOP_DOES_NOT_HAND_OVER(
      Story.A_ROLLING_RESTART, "the pause", skip("member.Member.leave")),
  A_BUSY_NODE_IS_SILENT(Story.LONG_COMMANDS, "no failover", skip("BusyWatch.check")),
  A_NODE_WITHOUT_ITS_AOF_KEEPS_ITS_NAME(
      Story.AN_AOF_IS_LOST, "a new name", replace("NodeIdentityFile.newName", Mistake::storedName)),
  A_CLONE_KEEPS_ITS_NAME(Story.A_NODE_IS_CLONED, "a new name", skip("member.Member.refused")),
  THE_LINK_ACCEPTS_ANY_MASTER(
      Story.A_STRANGER_HAS_THE_LEADERS_ADDRESS,
      "has not fsynced",
      replace("PeerClient.handshake", Mistake::ignoreVerdict)),
  AN_OLD_DISK_LEADS(
      Story.AN_OLD_SNAPSHOT,
      "the elected",
      returns("member.Member.hasCommitted", true),
      returns("group.Register.mayLead", true),
      returns("member.RollCall.isNeeded", false)),
  A_RESTARTED_NODE_DOES_NOT_WAIT(
      Story.A_RECENT_SNAPSHOT, "the elected", returns("member.RollCall.isNeeded", false)),
  A_BYPASSED_NODE_ROLLS_BACK(
      Story.A_RECENT_SNAPSHOT_STAYS_ALONE,
      "the bypassed",
      returns("member.Affiliation.holdsBypassedWrites", false)),
  THE_LAST_TO_STOP_RECORDS_NO_COMMIT(
      Story.A_SNAPSHOT_AFTER_A_PLANNED_STOP,
      "the elected",
      returns("member.Member.recordCommit", true));

  /** Null for the random episodes. */
  final @Nullable Story story;

  final String failure;
  final List<Mutation> mutations;

  Mistake(String failure, Mutation mutation) {
    this(null, failure, mutation);
  }

  Mistake(@Nullable Story story, String failure, Mutation... mutations) {
    this.story = story;
    this.failure = failure;
    this.mutations = List.of(mutations);
  }

  private static Mutation replace(String method, Consumer<CodeBuilder> body) {
    int dot = method.lastIndexOf('.');
    return new Mutation(
        "engine.consensus." + method.substring(0, dot), method.substring(dot + 1), body);
  }

  private static Mutation skip(String method) {
    return replace(method, CodeBuilder::return_);
  }

  private static Mutation returns(String method, boolean value) {
    return replace(method, code -> code.loadConstant(value ? 1 : 0).ireturn());
  }

  private static Mutation returns(String method, long value) {
    return replace(method, code -> code.loadConstant(value).lreturn());
  }

  private static ClassDesc type(String name) {
    return ClassDesc.of("dev.millrace.engine.consensus." + name);
  }

  private static void applied(CodeBuilder code) {
    code.invokeinterface(type("member.Follower"), "applied", MethodTypeDesc.of(CD_long)).lreturn();
  }

  /** Takes the applied offset for the fsynced one, and returns whether that has changed. */
  private static void reportApplied(CodeBuilder code) {
    ClassDesc progress = ClassDesc.of("dev.millrace.engine.following.link.ReplicaProgress");
    code.aload(0).getfield(progress, "appliedOffset", CD_long).lstore(1);
    code.lload(1).aload(0).getfield(progress, "durableOffset", CD_long).lcmp();
    code.aload(0).lload(1).putfield(progress, "durableOffset", CD_long).ireturn();
  }

  /** {@code (now, peer) -> !peer.isMember && isLost(peer, now)} */
  private static void isLostNonMember(CodeBuilder code) {
    ClassDesc peer = type("member.InSync$Peer");
    code.aload(3).getfield(peer, "isMember", CD_boolean).iconst_1().ixor();
    code.aload(0).aload(3).lload(1);
    code.invokevirtual(
            type("member.InSync"), "isLost", MethodTypeDesc.of(CD_boolean, peer, CD_long))
        .iand()
        .ireturn();
  }

  /** {@code return Math.max(startOffset, inSync.committed(host.nanos()))} */
  private static void commitStartOffset(CodeBuilder code) {
    ClassDesc leadership = type("member.Leadership");
    code.aload(0).getfield(leadership, "startOffset", CD_long);
    code.aload(0).getfield(leadership, "inSync", type("member.InSync"));
    code.aload(0).getfield(leadership, "host", type("member.Host"));
    code.invokeinterface(type("member.Host"), "nanos", MethodTypeDesc.of(CD_long))
        .invokevirtual(type("member.InSync"), "committed", MethodTypeDesc.of(CD_long, CD_long))
        .invokestatic(
            ClassDesc.of("java.lang.Math"), "max", MethodTypeDesc.of(CD_long, CD_long, CD_long))
        .lreturn();
  }

  /** {@code master.request(command(hello)); return Verdict.OK} */
  private static void ignoreVerdict(CodeBuilder code) {
    ClassDesc master = ClassDesc.of("dev.millrace.engine.following.connection.MasterConnection");
    ClassDesc strings = CD_String.arrayType();
    code.aload(0).aload(1);
    code.invokestatic(
            type("PeerClient"), "command", MethodTypeDesc.of(strings, type("member.Message")))
        .invokevirtual(master, "request", MethodTypeDesc.of(CD_String, strings))
        .getstatic(type("member.Verdict"), "OK", type("member.Verdict"))
        .areturn();
  }

  /** {@code member.force(group)} */
  private static void force(CodeBuilder code) {
    ClassDesc member = type("member.Member");
    code.aload(0).getfield(type("member.Takeover"), "member", member).aload(1);
    code.invokevirtual(member, "force", MethodTypeDesc.of(CD_void, type("group.Group"))).return_();
  }

  /** Returns the stored name if there is one, and otherwise the time on this host's clock. */
  private static void storedName(CodeBuilder code) {
    ClassDesc file = type("NodeIdentityFile");
    ClassDesc identity = type("member.NodeIdentity");
    ClassDesc environment = ClassDesc.of("dev.millrace.backlog.Environment");
    code.aload(0).invokevirtual(file, "read", MethodTypeDesc.of(identity)).dup();
    code.ifThen(
        Opcode.IFNONNULL,
        stored -> stored.invokevirtual(identity, "node", MethodTypeDesc.of(CD_String)).areturn());
    code.aload(0).getfield(file, "environment", environment);
    code.invokeinterface(environment, "nanoTime", MethodTypeDesc.of(CD_long))
        .invokestatic(CD_String, "valueOf", MethodTypeDesc.of(CD_String, CD_long))
        .areturn();
  }
}
