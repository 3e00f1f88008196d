package dev.millrace.engine.sentinel.watch;

import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Parses the {@code sentinel} directives of a configuration, in any order. */
final class ConfigurationReader {
  private static final Set<String> GLOBAL =
      Set.of(
          "announce-ip",
          "announce-port",
          "deny-scripts-reconfig",
          "sentinel-user",
          "sentinel-pass",
          "current-epoch",
          "myid",
          "resolve-hostnames",
          "announce-hostnames");

  private final World world;
  private final Self self;
  private final Names names;
  private final Roster roster;

  ConfigurationReader(World world, Self self, Names names, Roster roster) {
    this.world = world;
    this.self = self;
    this.names = names;
    this.roster = roster;
  }

  /**
   * Applies the directives, each given as its arguments.
   *
   * @throws ConfigurationError if one is invalid
   */
  void read(List<List<String>> lines) {
    // Read in three passes: global options, monitor lines, then per-master lines. Global options
    // come first because they affect host name resolution.
    for (int stage = 0; stage < 3; stage++) {
      for (int i = 0; i < lines.size(); i++) {
        List<String> line = lines.get(i);
        String directive = line.isEmpty() ? "" : line.getFirst().toLowerCase(Locale.ROOT);
        if (stage == stage(directive)) {
          try {
            read(directive, line);
          } catch (Refusal refusal) {
            throw new ConfigurationError(i, refusal.message());
          }
        }
      }
    }
  }

  private static int stage(String directive) {
    return GLOBAL.contains(directive) ? 0 : directive.equals("monitor") ? 1 : 2;
  }

  private void read(String directive, List<String> line) {
    boolean isRecognized =
        switch (line.size()) {
          case 2 -> globalOption(directive, line.get(1));
          case 3 -> setting(directive, line.get(1), line.get(2));
          default -> multiArgument(directive, line);
        };
    if (!isRecognized) {
      throw new Refusal("Unrecognized sentinel configuration statement.");
    }
  }

  private boolean globalOption(String directive, String value) {
    switch (directive) {
      case "current-epoch" -> self.epoch = Math.max(self.epoch, Numbers.epoch(value));
      case "myid" -> {
        if (value.length() != Self.ID_LENGTH) {
          throw new Refusal("Malformed Sentinel id in myid option.");
        }
        self.id = value;
      }
      case "announce-ip" -> self.announcedIp = value;
      case "announce-port" -> self.announcedPort = Numbers.leadingInt(value);
      case "deny-scripts-reconfig" -> self.deniesScripts = parseYesNo(directive, value, "options.");
      case "sentinel-user" -> self.user = value;
      case "sentinel-pass" -> self.password = value;
      case "resolve-hostnames" -> names.areResolved = parseYesNo(directive, value, "option.");
      case "announce-hostnames" -> names.areAnnounced = parseYesNo(directive, value, "option.");
      default -> {
        return false;
      }
    }
    return true;
  }

  private static boolean parseYesNo(String directive, String value, String what) {
    Boolean yes = YesOrNo.read(value);
    if (yes == null) {
      throw new Refusal("Please specify yes or no for the " + directive + " " + what);
    }
    return yes;
  }

  private boolean setting(String directive, String name, String value) {
    long number = Math.min(Numbers.leading(value), Settings.MAX_MILLIS);
    switch (directive) {
      case "down-after-milliseconds" -> settings(name).downAfter = positive(number);
      case "failover-timeout" -> settings(name).failoverTimeout = positive(number);
      case "parallel-syncs" -> settings(name).parallelSyncs = Numbers.leadingInt(value);
      case "notification-script" -> {
        settings(name).notificationScript = program(value, "Notification script");
      }
      case "client-reconfig-script" -> {
        settings(name).reconfigurationScript = program(value, "Client reconfiguration script");
      }
      case "auth-pass" -> settings(name).password = value;
      case "auth-user" -> settings(name).user = value;
      case "master-reboot-down-after-period", "primary-reboot-down-after-period" -> {
        Settings settings = settings(name);
        if (number < 0) {
          throw new Refusal("negative time parameter.");
        }
        settings.rebootDownAfter = number;
      }
      case "allow-empty-master" -> {
        settings(name).allowsEmptyMaster = parseYesNo(directive, value, "option.");
      }
      case "config-epoch" -> {
        Master master = master(name);
        master.configEpoch = Numbers.epoch(value);
        self.epoch = Math.max(self.epoch, master.configEpoch);
      }
      case "leader-epoch" -> master(name).vote = new Vote("", Numbers.epoch(value));
      default -> {
        return false;
      }
    }
    return true;
  }

  private boolean multiArgument(String directive, List<String> line) {
    switch (directive + " " + line.size()) {
      case "monitor 5" -> {
        int quorum = Numbers.leadingInt(line.get(4));
        if (quorum <= 0) {
          throw new Refusal("Quorum must be 1 or greater.");
        }
        roster.addMaster(line.get(1), address(line), quorum);
      }
      case "known-slave 4", "known-replica 4" -> {
        if (Numbers.leadingInt(line.get(3)) < 1) {
          // Another Sentinel has taken a backup for a replica.
          return true;
        }
        Master master = master(line.get(1));
        Address address = address(line);
        // Two names may resolve to one address while DNS records are being updated.
        if (master.replicas.stream().anyMatch(known -> known.address.isWrittenAs(address))) {
          throw new Refusal("Duplicate hostname and port for replica.");
        }
        roster.addReplica(master, address);
      }
      // Old config files list a Sentinel without its run ID. Ignore such a line, because that
      // Sentinel will be rediscovered.
      case "known-sentinel 4" -> {}
      case "known-sentinel 5" -> {
        Master master = master(line.get(1));
        Address address = address(line);
        if (master.peer(line.get(4)) != null) {
          throw new Refusal("Duplicate runid for sentinel.");
        }
        roster.addPeer(master, line.get(4), address);
      }
      case "rename-command 4" -> {
        if (settings(line.get(1)).renamed.putIfAbsent(line.get(2), line.get(3)) != null) {
          throw new Refusal("Same command renamed multiple times with rename-command.");
        }
      }
      default -> {
        return false;
      }
    }
    return true;
  }

  private Address address(List<String> line) {
    return roster.address(line.get(2), Numbers.leadingInt(line.get(3)));
  }

  private Settings settings(String name) {
    return master(name).settings;
  }

  private Master master(String name) {
    Master master = roster.master(name);
    if (master == null) {
      throw new Refusal("No such master with specified name.");
    }
    return master;
  }

  private static long positive(long number) {
    if (number <= 0) {
      throw new Refusal("negative or zero time parameter.");
    }
    return number;
  }

  private String program(String path, String what) {
    if (!world.canRun(path)) {
      throw new Refusal(what + " seems non existing or non executable.");
    }
    return path;
  }
}
