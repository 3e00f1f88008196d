package dev.millrace.tools.check;

import dev.millrace.engine.acl.Passwords;
import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigSyntax;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.OtherVersions;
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
 */
record RunningConfig(List<String> namesAndValues, boolean isValkey, List<String> users) {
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
            + ". Directives at their defaults are left out. A running server does not show its"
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
    copyPasswords(source, conversion, draft);
    RetentionLine.ofServer(source, outage, draft, report);
    if (!absent.isEmpty()) {
      draft.comment(
          "millrace check, dropped: Millrace does not have these, which matters only if you have set them: "
              + String.join(", ", absent));
    }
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
      } else if (!ConfigCheck.isDefault(directive, value, isValkey)
          // The default here is this tool's directory.
          || directive.name().equals("dir")) {
        values.put(directive.name(), value);
      }
    }
    return values;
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

  private void copyPasswords(Config source, Conversion conversion, ConfigDraft draft)
      throws IOException {
    String password = source.server.requirepass.text();
    if (!password.isEmpty() && !source.replication.masterauth.isSet()) {
      draft.add(
          line("masterauth", List.of(password)), "a replica of the source needs its password");
    }
    // That line would only repeat requirepass, and would keep the password if that is changed.
    Pattern implied =
        Pattern.compile(
            "user default on( sanitize-payload)? %s( sanitize-payload)? ~\\*( &\\*)?( alldbs)? \\+@all"
                .formatted(
                    password.isEmpty()
                        ? "nopass"
                        : "#" + Passwords.hash(source.server.requirepass.bytes())));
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
