package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.glob.GlobPattern;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The options of this Sentinel that SENTINEL CONFIG shows and changes. */
final class SelfOptions {
  private static final int MAX_PORT = 65_535;

  private final World world;
  private final Self self;
  private final Names names;
  private final Roster roster;

  SelfOptions(World world, Self self, Names names, Roster roster) {
    this.world = world;
    this.self = self;
    this.names = names;
    this.roster = roster;
  }

  /** Returns the options that match any pattern; {@code loglevel} matches only its exact name. */
  Reply get(List<String> patterns) {
    Map<String, Reply> found = new LinkedHashMap<>();
    for (String pattern : patterns) {
      GlobPattern glob = GlobPattern.ignoringCase(pattern);
      all()
          .forEach((option, value) -> {
            if (glob.matches(option)) {
              found.put(option, new Reply.Text(value));
            }
          });
      if (pattern.equalsIgnoreCase("loglevel")) {
        found.put("loglevel", new Reply.Text(world.logLevel().name().toLowerCase(Locale.ROOT)));
      }
    }
    return new Reply.Fields(found);
  }

  private Map<String, String> all() {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("resolve-hostnames", YesOrNo.of(names.areResolved));
    all.put("announce-hostnames", YesOrNo.of(names.areAnnounced));
    all.put("announce-ip", self.announcedIp);
    all.put("announce-port", Integer.toString(self.announcedPort));
    all.put("sentinel-user", self.user);
    all.put("sentinel-pass", self.password);
    return all;
  }

  /**
   * Sets all options or none.
   *
   * @param args each option followed by its value
   * @throws Refusal when one cannot be set
   */
  void set(List<String> args) {
    Map<String, Runnable> changes = new LinkedHashMap<>();
    for (int i = 0; i < args.size(); i += 2) {
      String option = args.get(i);
      if (i + 1 == args.size()) {
        throw new Refusal("Missing argument '" + option + "' value");
      }
      if (changes.put(option.toLowerCase(Locale.ROOT), change(option, args.get(i + 1))) != null) {
        throw new Refusal("Duplicate argument '" + option + "' to SENTINEL CONFIG SET");
      }
    }
    changes.values().forEach(Runnable::run);
  }

  /** Validates a value, and returns the action that applies it. */
  private Runnable change(String option, String value) {
    return switch (option.toLowerCase(Locale.ROOT)) {
      case "resolve-hostnames" -> {
        boolean yes = parseYesNo(option, value);
        yield () -> names.areResolved = yes;
      }
      case "announce-hostnames" -> {
        boolean yes = parseYesNo(option, value);
        yield () -> names.areAnnounced = yes;
      }
      case "announce-ip" -> () -> self.announcedIp = value;
      case "announce-port" -> {
        Long port = Numbers.parseStrict(value);
        if (port == null || port < 0 || port > MAX_PORT) {
          throw invalid(option, value);
        }
        int valid = port.intValue();
        yield () -> self.announcedPort = valid;
      }
      case "sentinel-user" ->
          () -> {
            self.user = value;
            reconnect();
          };
      case "sentinel-pass" ->
          () -> {
            self.password = value;
            reconnect();
          };
      case "loglevel" -> {
        World.Level level =
            Arrays.stream(World.Level.values())
                .filter(known -> known.name().equalsIgnoreCase(value))
                .findAny()
                .orElseThrow(() -> invalid(option, value));
        yield () -> world.logLevel(level);
      }
      default -> throw new Refusal("Invalid argument '" + option + "' to SENTINEL CONFIG SET");
    };
  }

  private static boolean parseYesNo(String option, String value) {
    Boolean yes = YesOrNo.read(value);
    if (yes == null) {
      throw invalid(option, value);
    }
    return yes;
  }

  private static Refusal invalid(String option, String value) {
    return new Refusal("Invalid value '" + value + "' to SENTINEL CONFIG SET '" + option + "'");
  }

  private void reconnect() {
    roster.masters().forEach(master -> master.peers.forEach(peer -> peer.link.close()));
  }
}
