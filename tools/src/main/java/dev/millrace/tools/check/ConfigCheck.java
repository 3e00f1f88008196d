package dev.millrace.tools.check;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.acl.AclFile;
import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigFileException.Problem;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.ConfigSyntax;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.OtherVersions;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.config.WithoutEffect;
import dev.millrace.engine.config.WrittenText;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.server.ServerTables;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks directives by giving them to the server's own loader. Values may be secrets, and are not
 * reported.
 */
final class ConfigCheck {
  private static final String TOPIC = "directives";

  /** What belongs to one process, and is not copied to another. */
  private static final Set<String> LOCAL =
      Set.of("dir", "port", "bind", "replicaof", "pidfile", "logfile", "unixsocket");

  /** The defaults of Redis and Valkey that are not Millrace's, as CONFIG GET shows them. */
  private static final Map<String, String> STOCK_DEFAULTS =
      Map.of(
          "active-defrag-ignore-bytes", "104857600",
          "active-defrag-max-scan-fields", "1000",
          "activedefrag", "no",
          "repl-compression", "0",
          "repl-diskless-load", "disabled",
          "replica-full-sync-buffer-limit", "0");

  private static final Map<String, String> VALKEY_DEFAULTS =
      Map.of(
          "hide-user-data-from-log", "yes",
          "lazyfree-lazy-user-flush", "yes",
          "repl-backlog-size", "10485760",
          "repl-compression", "no",
          "repl-rdb-channel", "no");

  @FunctionalInterface
  private interface Trial {
    void run(Config config) throws IOException;
  }

  private ConfigCheck() {}

  static void ofFile(Path file, Report report) throws IOException {
    String content = WrittenText.read(file);
    boolean isSentinel = isOfSentinel(content);
    Config config = newConfig(isSentinel ? Mode.SENTINEL : Mode.STANDALONE);
    report.describe(isSentinel ? "a Sentinel's configuration file" : "a configuration file");
    for (Problem problem : load(config, content)) {
      String name = problem.content().split("[^-\\w.]", 2)[0];
      String place =
          "line "
              + problem.line()
              + (problem.included().isEmpty() ? "" : " of" + problem.included())
              + ", "
              + (name.matches("(?i)loadmodule|dir")
                  ? problem.content().replaceFirst("^(\\S+\\s+\\S+).*", "$1")
                  : name)
              + ": ";
      // The file may have been copied from the machine that has these paths.
      boolean isPath =
          name.matches("(?i)dir|include")
              && problem.error().matches("(?i).*(no such file|can't (open|list)).*");
      report.add(
          isPath ? Section.NOT_CHECKED : Section.UNSUPPORTED,
          TOPIC,
          ByteText.readable((problem.line() > 0 ? place : "") + problem.error()));
    }
    config.warnings().forEach(warning -> report.add(Section.DIFFERENT, "modules", warning));
    config.notices().forEach(notice -> report.add(Section.DIFFERENT, TOPIC, notice));
    reportWithoutEffect(config, report);
    if (!isSentinel) {
      reportPersistence(config, report);
    }
    reportChannels(config, report);
    tryStart(config, report);
    report.add(
        Section.SUPPORTED,
        TOPIC,
        config.all().stream().filter(Directive::isExplicit).count() + " accepted");
    report.beyondFile("the commands and types in use, and the sizing");
    if (isSentinel) {
      report.steps(Steps.SENTINEL);
    } else {
      report.steps(config.cluster.enabled.value() ? Steps.CLUSTER : Steps.IN_PLACE);
    }
    report.next(isSentinel ? "sentinel" : "server", file.toString());
  }

  static boolean isOfSentinel(String content) {
    return Pattern.compile("(?im)^[ \t]*sentinel\\s").matcher(content).find();
  }

  private static void reportPersistence(Config config, Report report) {
    if (!config.persistence.appendonly.isExplicit()) {
      report.add(Section.DIFFERENT, TOPIC, "appendonly is not set, and defaults to yes");
    }
    reportAof(config, report);
  }

  private static void reportAof(Config config, Report report) {
    if (!config.persistence.appendonly.value()) {
      report.add(
          Section.DIFFERENT,
          TOPIC,
          report.untilWritten(
              "leave out appendonly no, which turns off Millrace's main feature: a restart then loses"
                  + " unsaved writes and the AOF, so replicas that are behind need a full sync. The"
                  + " change stream is off too"));
    }
    if (RetentionLine.hasLargeBacklog(config)) {
      report.add(
          Section.DIFFERENT,
          TOPIC,
          report.untilWritten("leave out repl-backlog-size: " + RetentionLine.WHY_NO_BACKLOG));
    }
  }

  /** A file does not tell its version, and Redis 7.0 has changed the default. */
  private static void reportChannels(Config config, Report report) throws IOException {
    if (config.server.aclPubsubDefault.isExplicit()) {
      return;
    }
    List<List<String>> users = new ArrayList<>(config.userLines());
    Path file = config.persistence.directory().resolve(decoded(config.server.aclfile.text()));
    if (Files.isRegularFile(file) && Files.isReadable(file)) {
      AclFile.read(file).lines().forEach(line -> users.add(List.of(line.strip().split("\\s+"))));
    }
    BeforeRedis7.reportChannels(
        users.stream()
            .filter(words -> words.size() > 1 && words.getFirst().equalsIgnoreCase("user"))
            .filter(words ->
                words.stream().noneMatch(rule -> rule.matches("(?i)&.*|(all|reset)channels")))
            .map(words -> decoded(words.get(1)))
            .toList(),
        report);
  }

  /** Checks what a start checks only after it has read the file. */
  private static void tryStart(Config config, Report report) throws IOException {
    try (ServerTables millrace = new ServerTables(config.mode())) {
      tryTls(config, report);
      millrace
          .tryRenames(config)
          .forEach(error -> report.add(Section.UNSUPPORTED, TOPIC, withoutSecrets(error)));
      attempt("ACL users", millrace::tryUsers, List.of(config.server.aclfile), config, report);
    }
  }

  static void tryTls(Config config, Report report) {
    List<Directive> files = config.all().stream().filter(Directive::namesFile).toList();
    attempt("TLS", ServerTables::tryTls, files, config, report);
  }

  private static void attempt(
      String topic, Trial trial, List<Directive> files, Config config, Report report) {
    try {
      trial.run(config);
    } catch (IOException refused) {
      boolean hasFiles =
          files.stream()
              .allMatch(file ->
                  file.text().isEmpty()
                      || Files.isReadable(
                          config.persistence.directory().resolve(decoded(file.text()))));
      report.add(
          hasFiles ? Section.UNSUPPORTED : Section.NOT_CHECKED,
          topic,
          withoutSecrets(FileErrors.of(refused)));
    }
  }

  /**
   * Checks the reply to {@code CONFIG GET *}, in which whatever is unknown may be the default of a
   * later release.
   */
  static void ofValues(List<String> namesAndValues, boolean isValkey, Report report) {
    if (namesAndValues.isEmpty()) {
      report.add(Section.NOT_CHECKED, TOPIC, "CONFIG GET shows none");
      return;
    }
    Config config = newConfig(Mode.STANDALONE);
    Set<String> absent = new TreeSet<>();
    Set<String> unknown = new TreeSet<>();
    for (int i = 0; i + 1 < namesAndValues.size(); i += 2) {
      String name = namesAndValues.get(i);
      String value = namesAndValues.get(i + 1);
      Directive directive = config.find(name);
      // Only known names reach the loader, so that a server cannot make it include a local file.
      if (directive == null && !OtherVersions.isKnown(name)) {
        unknown.add(name);
      } else if (directive == null) {
        absent.add(name);
        tryValue(name, value, config, report);
      } else if (!LOCAL.contains(directive.name()) && !isDefault(directive, value, isValkey)) {
        tryValue(name, value, config, report);
      }
    }
    reportWithoutEffect(config, report);
    reportAof(config, report);
    report.list(
        Section.DIFFERENT, TOPIC, "absent, which matters only if you have set them", absent);
    report.listAll(
        Section.DIFFERENT,
        TOPIC,
        report.untilWritten("unknown, so leave them out of millrace.conf"),
        unknown);
    report.listAll(
        Section.NOT_REPLICATED,
        TOPIC,
        report.untilWritten("these are not at their defaults; put yours into millrace.conf"),
        changed(config)
            .filter(name -> !WithoutEffect.NAMES.contains(name) && !name.equals("appendonly"))
            .filter(
                name -> !name.equals("repl-backlog-size") || !RetentionLine.hasLargeBacklog(config))
            .toList());
  }

  /** Whether a value of CONFIG GET is what the directive has, or the default of the source. */
  static boolean isDefault(Directive directive, String value, boolean isValkey) {
    return value.equals(directive.text())
        || value.equals(STOCK_DEFAULTS.get(directive.name()))
        || (isValkey && value.equals(VALKEY_DEFAULTS.get(directive.name())));
  }

  private static void tryValue(String name, String value, Config config, Report report) {
    if (value.isEmpty() && !name.equals("save")) {
      return;
    }
    if (name.equals("bitmap-default-roaring") && value.equals("yes")) {
      report.add(Section.UNSUPPORTED, TOPIC, name + " yes: every new bitmap would stop a replica");
    }
    String nearest = OtherVersions.translateValue(name, value);
    if (!nearest.equals(value)) {
      report.add(Section.DIFFERENT, TOPIC, name + " " + value + " is treated as " + nearest);
    }
    // These errors stand for a missing feature, not for a value that Millrace has never heard of.
    boolean isDeliberate = config.find(name) == null || name.equals("cluster-databases");
    for (Problem problem : load(config, name + " " + ConfigSyntax.quote(value))) {
      report.add(
          isDeliberate ? Section.UNSUPPORTED : Section.DIFFERENT,
          TOPIC,
          name + (isDeliberate ? ": " : " has a value that Millrace lacks: ") + problem.error());
    }
  }

  /** Classifies a loaded module as the server would classify its {@code loadmodule} line. */
  static Section ofModule(String name) {
    if (name.equals("vectorset")) {
      // Every Redis 8 has it, without such a line.
      return Section.DIFFERENT;
    }
    Config config = new Config();
    if (!load(config, "loadmodule " + ConfigSyntax.quote(name)).isEmpty()) {
      return Section.UNSUPPORTED;
    }
    return config.warnings().isEmpty() ? Section.SUPPORTED : Section.DIFFERENT;
  }

  private static void reportWithoutEffect(Config config, Report report) {
    report.list(
        Section.DIFFERENT,
        TOPIC,
        "without effect",
        changed(config).filter(WithoutEffect.NAMES::contains).toList());
  }

  private static Stream<String> changed(Config config) {
    return config.all().stream()
        .filter(each -> each.isExplicit() && !each.isDefault())
        .map(Directive::name)
        .sorted();
  }

  static Config newConfig(Mode mode) {
    return new Config(mode, Plugins.load(mode)::declare);
  }

  static List<Problem> load(Config config, String content) {
    try {
      new ConfigLoader(config, Release.PRODUCT).load(content);
      return List.of();
    } catch (ConfigFileException refused) {
      return refused.problems();
    }
  }

  /** Removes password rules, and the new name of a renamed command, from an error message. */
  static String withoutSecrets(String error) {
    return ByteText.readable(error)
        .replaceAll("'([<>#!])\\S*'", "'$1...'")
        .replaceFirst("(?i)^(rename-command \\S+) \\S*:", "$1:");
  }

  /** Decodes UTF-8 that is held with one byte per char. */
  static String decoded(String bytes) {
    return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
  }
}
