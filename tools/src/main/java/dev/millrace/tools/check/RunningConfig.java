package dev.millrace.tools.check;

import dev.millrace.engine.acl.Passwords;
import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigSyntax;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.OtherVersions;
import dev.millrace.tools.resp.InfoText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The configuration of a running server, from which one for a Millrace server beside it is written.
 * Text has one char per byte.
 *
 * @param namesAndValues the reply to {@code CONFIG GET *}
 * @param users the reply to {@code ACL LIST}
 * @param isReachedByTls whether the address that a replica will be given is a TLS port
 */
record RunningConfig(
    List<String> namesAndValues, InfoText info, List<String> users, boolean isReachedByTls) {
  /**
   * Written even if {@code yes} is the source's default, because it may not be the new server's.
   */
  private static final Set<String> PROTECTIONS =
      Set.of("protected-mode", "hide-user-data-from-log");

  /** What two servers must not share. */
  private static final Pattern OWN =
      Pattern.compile(
          "dir|pidfile|logfile|unixsocket|replicaof|bind-source-addr|cluster-config-file|(replica|cluster)-announce-.*");

  private static final Pattern ON_EVERY_MACHINE =
      Pattern.compile("-?(\\*|::\\*?|0\\.0\\.0\\.0|127(\\.\\d+){3}|::1|localhost)|");

  ConfigDraft draft(String address, Duration outage, Report report) throws IOException {
    ConfigDraft draft = new ConfigDraft();
    draft.comment(
        "Written by millrace check from "
            + ByteText.of(address)
            + ". Most defaults are left out. A running server does not show its"
            + " rename-command lines: copy those yourself.");
    Config source = ConfigCheck.newConfig(Mode.STANDALONE);
    Conversion conversion = new Conversion(source);
    Set<String> absent = new TreeSet<>();
    List<String> files = new ArrayList<>();
    for (Map.Entry<String, String> each : chosenValues(source).entrySet()) {
      String name = each.getKey();
      Directive directive = source.find(name);
      if (directive != null) {
        copy(directive, each.getValue(), source, conversion, draft);
        if (directive.namesFile() && !name.equals("aclfile")) {
          files.add(name);
        }
        continue;
      }
      // Only known names reach the loader, so that a server cannot make it include a local file.
      String line = name + " " + ConfigSyntax.quote(each.getValue());
      if (OtherVersions.isKnown(name) && conversion.refusal(line).isPresent()) {
        conversion.convert(line, draft);
      } else {
        absent.add(name);
      }
    }
    if (isReachedByTls && !source.tls.replication.value()) {
      String line = "tls-replication yes";
      var _ = ConfigCheck.load(source, line);
      draft.add(line, "the source is reached over TLS");
    }
    ConfigCheck.tryTls(source, report);
    addLogin(source, draft, report);
    copyUsers(source, conversion, draft);
    RetentionLine.ofServer(source, outage, draft, report);
    if (!absent.isEmpty()) {
      draft.comment(
          "millrace check, dropped: Millrace does not have these, which matters only if you have set them: "
              + String.join(", ", absent));
    }
    report.add(
        Section.WRITTEN,
        "to set",
        "set dir, and on the source's machine another port, before the start");
    report.listAll(Section.NOT_REPLICATED, "files", "copy those that these name", files);
    return draft;
  }

  /** The values that are not defaults, each directive under one name. */
  private SortedMap<String, String> chosenValues(Config defaults) {
    SortedMap<String, String> values = new TreeMap<>();
    for (int i = 0; i + 1 < namesAndValues.size(); i += 2) {
      String value = namesAndValues.get(i + 1);
      Directive directive = defaults.find(namesAndValues.get(i));
      if (directive == null) {
        values.put(namesAndValues.get(i), value);
      } else if (isChosen(directive, value)) {
        values.put(directive.name(), value);
      }
    }
    return values;
  }

  private boolean isChosen(Directive directive, String value) {
    String name = directive.name();
    if (name.equals("bind") && value.isEmpty()) {
      // That is no address since Redis 7.0, and was all of them before.
      return !info.isBeforeRedis7();
    }
    // The default of dir here is this tool's directory.
    return name.equals("dir")
        || (PROTECTIONS.contains(name) && value.equals("yes"))
        || !ConfigCheck.isDefault(directive, value, ServerCheck.isValkey(info));
  }

  private static void copy(
      Directive directive, String value, Config source, Conversion conversion, ConfigDraft draft)
      throws IOException {
    String name = directive.name();
    List<String> words =
        directive.takesManyArguments() ? List.of(value.split(" ", -1)) : List.of(value);
    String line = line(name, words);
    if (OWN.matcher(name).matches()) {
      draft.drop(
          line, "it belongs to the source's process. Set this server's own, if it needs one");
    } else if (name.equals("aclfile")) {
      draft.drop(line, "the users are in this file");
    } else if (name.equals("bind")
        && !words.stream().allMatch(ON_EVERY_MACHINE.asMatchPredicate())) {
      // Without the line, the server would listen on all addresses.
      draft.replace(line, "bind 127.0.0.1", "add this machine's address, for clients elsewhere");
    } else if (name.equals("client-output-buffer-limit")) {
      for (int i = 0; i + 4 <= words.size(); i += 4) {
        List<String> limit = words.subList(i, i + 4);
        if (!(directive.text() + " ").contains(String.join(" ", limit) + " ")) {
          conversion.convert(line(name, limit), draft);
        }
      }
    } else {
      var _ = ConfigCheck.load(source, line);
      if (!name.equals(RetentionLine.NAME)) {
        conversion.convert(line, draft);
      }
    }
  }

  /** CONFIG GET still shows a {@code requirepass} that ACL rules have overridden. */
  private void addLogin(Config source, ConfigDraft draft, Report report) {
    String password = source.server.requirepass.text();
    String passwordRule = passwordRule(source);
    List<String> rules =
        users.stream()
            .filter(user -> user.startsWith("user default "))
            .map(user -> List.of(user.split(" +")))
            .findFirst()
            // Redis before 6.0 has no users.
            .orElse(List.of("on", passwordRule));
    if (rules.contains("on") && rules.contains("nopass")) {
      if (!password.isEmpty()) {
        advise(
            "requirepass",
            "the source lets clients in without requirepass, and Millrace does not. Give them that password, or remove the line",
            draft,
            report);
      }
      return;
    }
    if (source.replication.masterauth.isSet()) {
      return;
    }
    if (rules.contains("on") && rules.contains(passwordRule)) {
      draft.add(
          line("masterauth", List.of(password)), "a replica of the source needs its password");
    } else {
      advise(
          "masterauth",
          "a replica of the source must log in, and the source shows only hashes of its passwords. Set masterauth, and masteruser unless the user is default",
          draft,
          report);
    }
  }

  private static void advise(String name, String advice, ConfigDraft draft, Report report) {
    draft.comment("millrace check, on " + name + ": " + advice + ".");
    report.add(Section.WRITTEN, name, advice);
  }

  /** How ACL LIST shows {@code requirepass}. */
  private static String passwordRule(Config source) {
    byte[] password = source.server.requirepass.bytes();
    return password.length == 0 ? "nopass" : "#" + Passwords.hash(password);
  }

  private void copyUsers(Config source, Conversion conversion, ConfigDraft draft)
      throws IOException {
    // That line would only repeat requirepass, and would keep the password if that is changed.
    Pattern implied =
        Pattern.compile(
            "user default on( sanitize-payload)? %s( sanitize-payload)? ~\\*( &\\*)?( alldbs)? \\+@all"
                .formatted(passwordRule(source)));
    for (String user : users) {
      List<String> words = List.of(user.split(" +"));
      if (!implied.matcher(user).matches() && words.getFirst().matches("user|role")) {
        conversion.convert(ConfigSyntax.join(words), draft);
      }
    }
  }

  private static String line(String name, List<String> values) {
    return ConfigSyntax.join(Stream.concat(Stream.of(name), values.stream()).toList());
  }
}
