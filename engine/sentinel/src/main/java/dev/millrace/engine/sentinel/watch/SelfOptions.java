package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.glob.GlobPattern;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** The options of this Sentinel that SENTINEL CONFIG shows and changes. */
final class SelfOptions {
  private static final int MAX_PORT = 65_535;

  private final Self self;
  private final Names names;
  private final Roster roster;

  SelfOptions(Self self, Names names, Roster roster) {
    this.self = self;
    this.names = names;
    this.roster = roster;
  }

  /** Those whose names fit a pattern. */
  Reply get(String pattern) {
    GlobPattern glob = GlobPattern.ignoringCase(pattern);
    Map<String, Reply> found = new LinkedHashMap<>();
    all()
        .forEach((option, value) -> {
          if (glob.matches(option)) {
            found.put(option, new Reply.Text(value));
          }
        });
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
   * Sets one.
   *
   * @throws Refusal when it cannot be set
   */
  void set(String option, String value) {
    switch (option.toLowerCase(Locale.ROOT)) {
      case "resolve-hostnames" -> names.areResolved = yes(option, value);
      case "announce-hostnames" -> names.areAnnounced = yes(option, value);
      case "announce-ip" -> self.announcedIp = value;
      case "announce-port" -> {
        Long port = Numbers.whole(value);
        if (port == null || port < 0 || port > MAX_PORT) {
          throw invalid(option, value);
        }
        self.announcedPort = port.intValue();
      }
      case "sentinel-user" -> {
        self.user = value;
        reconnect();
      }
      case "sentinel-pass" -> {
        self.password = value;
        reconnect();
      }
      default -> throw new Refusal("Invalid argument '" + option + "' to SENTINEL CONFIG SET");
    }
  }

  private static boolean yes(String option, String value) {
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
