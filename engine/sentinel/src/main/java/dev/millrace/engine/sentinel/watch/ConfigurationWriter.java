package dev.millrace.engine.sentinel.watch;

import java.util.ArrayList;
import java.util.List;

/** Serializes a Sentinel's state as {@code sentinel} directives, in Redis's order. */
final class ConfigurationWriter {
  private final Self self;
  private final Names names;
  private final Roster roster;

  ConfigurationWriter(Self self, Names names, Roster roster) {
    this.self = self;
    this.names = names;
    this.roster = roster;
  }

  /** The arguments of each directive. */
  List<List<String>> lines() {
    Lines lines = new Lines();
    lines.addUnless(self.id.isEmpty(), "myid", self.id);
    lines.addUnless(self.deniesScripts, "deny-scripts-reconfig", "no");
    lines.addUnless(!names.areResolved, "resolve-hostnames", "yes");
    lines.addUnless(!names.areAnnounced, "announce-hostnames", "yes");
    for (Master master : roster.masters()) {
      addSettings(master, lines);
      addState(master, lines);
    }
    lines.add("current-epoch", self.epoch);
    lines.addUnless(self.announcedIp.isEmpty(), "announce-ip", self.announcedIp);
    lines.addUnless(self.announcedPort == 0, "announce-port", self.announcedPort);
    lines.addUnless(self.user.isEmpty(), "sentinel-user", self.user);
    lines.addUnless(self.password.isEmpty(), "sentinel-pass", self.password);
    return lines.all;
  }

  private void addSettings(Master master, Lines lines) {
    String name = master.name();
    Settings settings = master.settings;
    Address address = master.currentAddress();
    lines.add("monitor", name, names.saved(address), address.port(), settings.quorum);
    boolean isDefault = settings.downAfter == Period.DEFAULT_DOWN_AFTER.defaultMillis();
    lines.addUnless(isDefault, "down-after-milliseconds", name, settings.downAfter);
    isDefault = settings.failoverTimeout == Period.DEFAULT_FAILOVER_TIMEOUT.defaultMillis();
    lines.addUnless(isDefault, "failover-timeout", name, settings.failoverTimeout);
    lines.addUnless(settings.parallelSyncs == 1, "parallel-syncs", name, settings.parallelSyncs);
    lines.addText("notification-script", name, settings.notificationScript);
    lines.addText("client-reconfig-script", name, settings.reconfigurationScript);
    lines.addText("auth-pass", name, settings.password);
    lines.addText("auth-user", name, settings.user);
    long reboot = settings.rebootDownAfter;
    lines.addUnless(reboot == 0, "master-reboot-down-after-period", name, reboot);
    lines.addUnless(!settings.allowsEmptyMaster, "allow-empty-master", name, "yes");
  }

  private void addState(Master master, Lines lines) {
    String name = master.name();
    lines.add("config-epoch", name, master.configEpoch);
    lines.add("leader-epoch", name, master.vote.epoch());
    List<Address> known = new ArrayList<>();
    for (Replica replica : master.replicas) {
      // During a failover, list the old master as a replica in place of the promoted replica.
      boolean isMaster = replica.address.isSameAs(master.currentAddress());
      Address address = isMaster ? master.address : replica.address;
      // Two host names may now resolve to one address, which a stock Sentinel may reject at
      // startup.
      if (known.stream().noneMatch(address::isSameAs)) {
        lines.add("known-replica", name, names.saved(address), address.port());
        known.add(address);
      }
    }
    for (Peer peer : master.peers) {
      Address address = peer.address;
      lines.add("known-sentinel", name, names.saved(address), address.port(), peer.runId);
    }
    master.settings.renamed.forEach(
        (command, other) -> lines.add("rename-command", name, command, other));
  }

  /** Accumulates configuration lines. */
  private static final class Lines {
    final List<List<String>> all = new ArrayList<>();

    void add(Object... args) {
      List<String> line = new ArrayList<>();
      for (Object word : args) {
        line.add(word.toString());
      }
      all.add(line);
    }

    void addUnless(boolean isDefault, Object... args) {
      if (!isDefault) {
        add(args);
      }
    }

    void addText(String word, String name, String value) {
      addUnless(value.isEmpty(), word, name, value);
    }
  }
}
