package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Formats an instance's state with the same reply fields as Redis Sentinel. */
final class Description {
  private final Clock clock;
  private final Names names;

  Description(Clock clock, Names names) {
    this.clock = clock;
    this.names = names;
  }

  Reply of(Instance instance) {
    Fields fields = new Fields();
    Link link = instance.link;
    fields.add("name", names.of(instance));
    fields.add("ip", names.announced(instance.address));
    fields.add("port", instance.address.port());
    fields.add("runid", instance.runId);
    fields.add("flags", String.join(",", flags(instance)));
    fields.add("link-pending-commands", link.pending());
    fields.add("link-refcount", link.refCount());
    if (instance instanceof Master master && master.failover != null) {
      fields.add("failover-state", master.failover.state.label());
    }
    fields.add("last-ping-sent", since(link.pendingPingAt));
    fields.add("last-ok-ping-reply", since(link.availableAt));
    fields.add("last-ping-reply", since(link.answeredAt));
    if (instance.isDown) {
      fields.add("s-down-time", since(instance.downSince));
    }
    if (instance instanceof Master master && master.isObjectivelyDown) {
      fields.add("o-down-time", since(master.objectivelyDownSince));
    }
    fields.add("down-after-milliseconds", instance.downAfter());
    switch (instance) {
      case Master master -> {
        addServer(master, fields);
        addMaster(master, fields);
        Replica second = TwoMasters.secondOf(master);
        if (second != null) {
          fields.add("second-master", names.of(second));
        }
      }
      case Replica replica -> {
        addServer(replica, fields);
        addReplica(replica, fields);
      }
      case Peer peer -> {
        fields.add("last-hello-message", since(peer.lastHelloAt));
        fields.add("voted-leader", peer.vote.leader().isEmpty() ? "?" : peer.vote.leader());
        fields.add("voted-leader-epoch", peer.vote.epoch());
      }
    }
    return new Reply.Fields(fields.all);
  }

  private long since(long moment) {
    return moment == Clock.NEVER ? 0 : clock.since(moment);
  }

  private static List<String> flags(Instance instance) {
    List<String> flags = new ArrayList<>();
    add(flags, instance.isDown, "s_down");
    add(flags, instance instanceof Master master && master.isObjectivelyDown, "o_down");
    flags.add(instance.kind());
    add(flags, instance.link.isBroken(), "disconnected");
    add(flags, instance instanceof Peer peer && peer.seesMasterDown, "master_down");
    Failover failover = instance instanceof Master master ? master.failover : null;
    add(flags, failover != null, "failover_in_progress");
    if (instance instanceof Replica replica) {
      add(flags, replica.isPromoted(), "promoted");
      add(flags, replica.reconf != Replica.Reconf.NOT_YET, replica.reconf.label());
    }
    add(flags, failover != null && failover.isForced, "force_failover");
    add(flags, instance.scriptKillSent, "script_kill_sent");
    return flags;
  }

  private static void add(List<String> flags, boolean isSet, String flag) {
    if (isSet) {
      flags.add(flag);
    }
  }

  private void addServer(Server server, Fields fields) {
    fields.add("info-refresh", since(server.reportedAt));
    fields.add("role-reported", server.role.label());
    fields.add("role-reported-time", since(server.roleSince));
  }

  private static void addMaster(Master master, Fields fields) {
    Settings settings = master.settings;
    fields.add("config-epoch", master.configEpoch);
    fields.add("num-slaves", master.replicas.size());
    fields.add("num-other-sentinels", master.peers.size());
    fields.add("quorum", settings.quorum);
    fields.add("failover-timeout", settings.failoverTimeout);
    fields.add("parallel-syncs", settings.parallelSyncs);
    if (!settings.notificationScript.isEmpty()) {
      fields.add("notification-script", settings.notificationScript);
    }
    if (!settings.reconfigurationScript.isEmpty()) {
      fields.add("client-reconfig-script", settings.reconfigurationScript);
    }
  }

  private static void addReplica(Replica replica, Fields fields) {
    Following following = replica.report.following();
    fields.add("master-link-down-time", replica.report.linkDownMillis());
    fields.add("master-link-status", following.isLinkUp() ? "ok" : "err");
    fields.add("master-host", following.host().isEmpty() ? "?" : following.host());
    fields.add("master-port", following.port());
    fields.add("slave-priority", following.priority());
    fields.add("slave-repl-offset", following.offset());
    fields.add("replica-announced", following.isAnnounced() ? 1 : 0);
    if (replica.isPromotedByHand()) {
      fields.add("promoted-by-hand", 1);
    }
  }

  /** Accumulates reply fields. All values are strings, including numbers. */
  private static final class Fields {
    final Map<String, Reply> all = new LinkedHashMap<>();

    void add(String name, Object value) {
      all.put(name, new Reply.Text(value.toString()));
    }
  }
}
