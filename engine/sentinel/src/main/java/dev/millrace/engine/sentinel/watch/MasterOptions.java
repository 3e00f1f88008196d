package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.List;
import java.util.Locale;

/** The options that SENTINEL SET changes. */
final class MasterOptions {
  private final World world;
  private final Self self;
  private final Events events;
  private final StateFileWriter stateFile;

  MasterOptions(World world, Self self, Events events, StateFileWriter stateFile) {
    this.world = world;
    this.self = self;
    this.events = events;
    this.stateFile = stateFile;
  }

  /**
   * Sets options.
   *
   * @param args each option followed by its values
   * @throws Refusal if one is invalid; the options before it stay applied
   */
  void set(Master master, List<String> args) {
    for (int at = 0; at < args.size(); ) {
      String option = args.get(at);
      int values = option.equalsIgnoreCase("rename-command") ? 2 : 1;
      if (at + values >= args.size()) {
        throw unknown(option);
      }
      List<String> given = args.subList(at + 1, at + 1 + values);
      set(master, option, given);
      stateFile.changed();
      boolean isSecret = option.equalsIgnoreCase("auth-pass");
      String shown = isSecret ? "******" : String.join(" ", given);
      events.emit(Level.WARNING, "+set", master, option + " " + shown);
      at += 1 + values;
    }
  }

  private static Refusal unknown(String option) {
    return new Refusal("Unknown option or number of arguments for SENTINEL SET '" + option + "'");
  }

  private static Refusal invalid(String option, String value) {
    return new Refusal("Invalid argument '" + value + "' for SENTINEL SET '" + option + "'");
  }

  private void set(Master master, String option, List<String> values) {
    Settings settings = master.settings;
    String value = values.getFirst();
    switch (option.toLowerCase(Locale.ROOT)) {
      case "down-after-milliseconds" -> settings.downAfter = number(option, value, 1);
      case "failover-timeout" -> settings.failoverTimeout = number(option, value, 1);
      case "parallel-syncs" -> settings.parallelSyncs = count(option, value);
      case "quorum" -> settings.quorum = count(option, value);
      case "master-reboot-down-after-period", "primary-reboot-down-after-period" -> {
        settings.rebootDownAfter = number(option, value, 0);
      }
      case "notification-script" -> {
        settings.notificationScript = program(value, "Notification script");
      }
      case "client-reconfig-script" -> {
        settings.reconfigurationScript = program(value, "Client reconfiguration script");
      }
      case "auth-pass" -> {
        settings.password = value;
        reconnect(master);
      }
      case "auth-user" -> {
        settings.user = value;
        reconnect(master);
      }
      case "rename-command" -> rename(settings, option, value, values.getLast());
      case "allow-empty-master" -> {
        Boolean yes = YesOrNo.read(value);
        if (yes == null) {
          throw invalid(option, value);
        }
        settings.allowsEmptyMaster = yes;
      }
      default -> throw unknown(option);
    }
  }

  private static long number(String option, String value, long min) {
    Long number = Numbers.parseStrict(value);
    if (number == null || number < min) {
      throw invalid(option, value);
    }
    return Math.min(number, Settings.MAX_MILLIS);
  }

  private static int count(String option, String value) {
    return (int) Math.min(number(option, value, 1), Integer.MAX_VALUE);
  }

  private String program(String path, String what) {
    if (self.deniesScripts) {
      throw new Refusal(
          "Reconfiguration of scripts path is denied for security reasons. Check the"
              + " deny-scripts-reconfig configuration directive in your Sentinel configuration");
    }
    if (!path.isEmpty() && !world.canRun(path)) {
      throw new Refusal(what + " seems non existing or non executable");
    }
    return path;
  }

  private static void reconnect(Master master) {
    master.link.close();
    master.replicas.forEach(replica -> replica.link.close());
  }

  private static void rename(Settings settings, String option, String command, String other) {
    if (command.isEmpty() || other.isEmpty()) {
      throw invalid(option, "");
    }
    settings.renamed.remove(command);
    if (!command.equalsIgnoreCase(other)) {
      settings.renamed.put(command, other);
    }
  }
}
