package dev.millrace.tools.check;

import dev.millrace.engine.acl.AclException;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.OtherVersions;
import dev.millrace.engine.server.ServerTables;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.InfoText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks what a running server uses. It sends only reads whose cost does not grow with the data.
 */
final class ServerCheck {
  /** The documented differences that the name of a command gives away. */
  static final Map<String, String> DIFFERENCES =
      Map.of(
          "migrate", "is refused inside MULTI and scripts",
          "debug", "lacks the subcommands that show Redis's internals",
          "script|debug", "is refused: there is no Lua debugger",
          "module|load", "is refused",
          "module|loadex", "is refused",
          "client|capa", "never causes a redirection",
          "object|encoding", "names other encodings for some values",
          "trimslots", "is accepted only from a master",
          "eval", "keeps only the 500 most recently used scripts cached, as Redis 7.4 does");

  private static final Pattern MODULE = Pattern.compile("(?m)^module:name=([^,]+)");

  private final Instance server;
  private final ServerTables millrace;
  private final Report report;

  /** The users that have enough rights for a stock Sentinel, but not for a coordinated failover. */
  private final List<String> withoutFailover = new ArrayList<>();

  ServerCheck(Instance server, ServerTables millrace) {
    this.server = server;
    this.millrace = millrace;
    this.report = server.report();
  }

  /** Returns the configuration, or null if the server hides its directives or its users. */
  @Nullable RunningConfig run(TypeScan.Limit limit) throws IOException, InterruptedException {
    Address address = server.session().address();
    InfoText info = server.info("default");
    if (!info.text("sentinel_masters").isEmpty()) {
      throw new IOException(
          "%s is a Sentinel: check its master and its sentinel.conf, and follow \"%s\" in %s"
              .formatted(address, Steps.SENTINEL.heading, Steps.PAGE));
    }
    if (info.text("loading").equals("1")) {
      throw new IOException(address + " is loading its dataset: try again afterwards");
    }
    describe(info);
    if (info.isBeforeRedis7()) {
      BeforeRedis7.reportWayBack(report);
      BeforeRedis7.reportTtls(report);
    }
    checkCommands(info);
    new TypeScan(server, limit).report(millrace, info, checkModules());
    List<String> directives = server.list("directives", "CONFIG", "GET", "*");
    if (directives != null) {
      ConfigCheck.ofValues(directives, isValkey(info), report);
    }
    List<String> users = checkUsers(info);
    long scripts = Instance.number(info, "number_of_cached_scripts");
    if (scripts < 0) {
      report.add(Section.NOT_CHECKED, "scripts", "INFO does not count the cached scripts");
    } else if (scripts > 0) {
      report.add(
          Section.NOT_REPLICATED,
          "scripts",
          scripts + " cached: EVALSHA gets NOSCRIPT until clients load them again");
    }
    if (!info.isMillrace()) {
      chooseNext(address, info);
    }
    return directives == null || directives.isEmpty() || users == null
        ? null
        : new RunningConfig(directives, info, users, server.session().login().usesTls(address));
  }

  private void describe(InfoText info) {
    boolean isReplica = info.text("role").equals("slave");
    report.describe(
        info.names().isEmpty()
            ? "a server that refuses INFO"
            : product(info) + (isReplica ? ", replica" : ", master"));
    if (isReplica) {
      report.add(
          Section.NOT_CHECKED,
          "master",
          "the commands of its clients: also check "
              + info.text("master_host")
              + ":"
              + info.text("master_port"));
    }
  }

  private static String product(InfoText info) {
    if (info.isMillrace()) {
      return "Millrace " + info.text("millrace_version");
    }
    return isValkey(info)
        ? "Valkey " + info.text("valkey_version")
        : "Redis " + info.text("redis_version");
  }

  static boolean isValkey(InfoText info) {
    return !info.text("valkey_version").isEmpty();
  }

  static boolean isClusterNode(InfoText info) {
    return info.text("cluster_enabled").equals("1");
  }

  private void checkCommands(InfoText info) throws IOException {
    Map<String, Long> calls = server.calls();
    if (calls.isEmpty()) {
      report.add(Section.NOT_CHECKED, "commands", "INFO commandstats is refused or empty");
      return;
    }
    Map<String, Long> lacking = new TreeMap<>();
    calls.forEach((name, count) -> {
      String shown = name.replace('|', ' ').toUpperCase(Locale.ROOT);
      if (millrace.command(name) == null) {
        lacking.put(shown, count);
      } else if (DIFFERENCES.containsKey(name)) {
        report.add(Section.DIFFERENT, "commands", shown + " " + DIFFERENCES.get(name));
      }
    });
    report.count(Section.UNSUPPORTED, "commands", "calls", lacking);
    report.add(
        Section.SUPPORTED,
        "commands",
        "%d of the %d called since the start (%s ago) or CONFIG RESETSTAT"
            .formatted(
                calls.size() - lacking.size(),
                calls.size(),
                Sizing.text(Duration.ofSeconds(Instance.number(info, "uptime_in_seconds")))));
  }

  /** Returns the names of the modules, or null if the server hides them. */
  private @Nullable List<String> checkModules() throws IOException {
    // Unlike MODULE LIST, INFO needs no administrator. Unlike FT._LIST, it does not make the next
    // check find a search command in use.
    if (!(server.connection().request("INFO", "modules") instanceof Reply.Text(String text))
        || text.isBlank()) {
      report.add(Section.NOT_CHECKED, "modules", "INFO modules is refused or empty");
      return null;
    }
    return checkModules(text, millrace, report);
  }

  /** Checks the reply to {@code INFO modules}, and returns their names. */
  static List<String> checkModules(String text, ServerTables millrace, Report report) {
    List<String> names = MODULE.matcher(text).results().map(found -> found.group(1)).toList();
    Map<Section, List<String>> modules =
        names.stream()
            .collect(
                Collectors.groupingBy(name ->
                    millrace.hasModule(name) ? Section.SUPPORTED : ConfigCheck.ofModule(name)));
    modules.forEach((section, some) ->
        report.list(
            section,
            "modules",
            switch (section) {
              case SUPPORTED -> "built in";
              case DIFFERENT -> "absent, which matters only if their commands or data are in use";
              default -> "loaded";
            },
            some));
    long indexes = Instance.number(new InfoText(text), "search_number_of_indexes");
    if (indexes > 0) {
      report.add(
          Section.UNSUPPORTED, "types", "search indexes (" + indexes + "); " + TypeScan.SKIPPING);
    } else if (indexes < 0 && names.contains("search")) {
      report.add(
          Section.NOT_CHECKED, "types", "INFO does not count the search indexes: run FT._LIST");
    }
    return names;
  }

  /** Returns the lines of ACL LIST, or null if it is refused. */
  private @Nullable List<String> checkUsers(InfoText info) throws IOException {
    boolean hasAcl = !info.text("redis_version").matches("[2-5]\\..*");
    List<String> lines = hasAcl ? server.list("ACL users", "ACL", "LIST") : List.of();
    List<String> users = new ArrayList<>();
    List<String> withAllChannels = new ArrayList<>();
    for (String line : lines == null ? List.<String>of() : lines) {
      List<String> words = List.of(line.split(" +"));
      if (words.getFirst().equals("role")) {
        report.add(
            Section.UNSUPPORTED,
            "ACL users",
            ConfigCheck.decoded(words.get(1)) + ": " + OtherVersions.NO_ROLES);
        continue;
      }
      if (!line.matches("user default on( (nopass|sanitize-payload|~\\*|&\\*|alldbs))* \\+@all")) {
        users.add(ConfigCheck.decoded(words.get(1)));
        if (!words.contains("resetchannels")
            && words.stream().noneMatch(rule -> rule.matches("&(?!\\*$).*"))) {
          withAllChannels.add(users.getLast());
        }
      }
      try {
        millrace.tryUser(words);
        String user = words.get(1);
        if ((millrace.allows(user, "slaveof") || millrace.allows(user, "replicaof"))
            && !millrace.allows(user, "failover")) {
          withoutFailover.add(ConfigCheck.decoded(user));
        }
      } catch (AclException refused) {
        report.add(Section.UNSUPPORTED, "ACL users", ConfigCheck.withoutSecrets(refused.text()));
      }
    }
    report.list(
        Section.NOT_REPLICATED,
        "ACL users",
        report.untilWritten("copy their lines from ACL LIST"),
        users);
    if (hasAcl && info.isBeforeRedis7()) {
      BeforeRedis7.reportChannels(lines == null ? List.of("each user") : withAllChannels, report);
    }
    return lines;
  }

  private void chooseNext(Address address, InfoText info) throws IOException {
    Reply psync = server.connection().request("COMMAND", "INFO", "psync");
    if (psync.equals(new Reply.Items(List.of(Reply.Nothing.TEXT)))
        || psync.equals(new Reply.Items(List.of(Reply.Nothing.ITEMS)))) {
      report.add(
          Section.NOT_REPLICATED, "data", "PSYNC is disabled: export an RDB file, and import that");
      report.steps(Steps.RDB_FILE);
      report.next("restore", "EXPORT.rdb", "--into", "HOST:PORT");
      return;
    }
    if (!(psync instanceof Reply.Items)) {
      server.refused("PSYNC", "COMMAND INFO", psync);
    }
    if (isClusterNode(info)) {
      report.steps(Steps.CLUSTER);
      report.next("server", "millrace.conf", "--cluster-enabled", "yes");
      return;
    }
    String port = Integer.toString(address.port());
    if (isUnderSentinel(info)) {
      report.steps(Steps.SENTINEL);
      report.list(
          Section.DIFFERENT,
          "Sentinel",
          "the cutover is aborted unless the Sentinels' auth-user has +failover, which these users lack",
          withoutFailover);
      report.add(
          Section.NOT_REPLICATED,
          "role",
          "put 'replicaof %s %s' and 'replica-priority 0' into millrace.conf. On the command line they would undo the cutover at the next start"
              .formatted(address.host(), port));
      report.next("server", "millrace.conf");
    } else {
      report.steps(Steps.REPLICATION);
      report.next("server", "millrace.conf", "--replicaof", address.host(), port);
    }
  }

  /** Each Sentinel subscribes to one channel on the servers that it watches. */
  private boolean isUnderSentinel(InfoText info) throws IOException {
    if (Instance.number(info, "pubsub_channels") == 0) {
      return false;
    }
    Reply reply = server.connection().request("PUBSUB", "NUMSUB", "__sentinel__:hello");
    if (reply instanceof Reply.Items(List<Reply> pair)
        && pair.size() == 2
        && pair.getLast() instanceof Reply.Number(long subscribers)) {
      return subscribers > 0;
    }
    report.add(
        Section.DIFFERENT,
        "Sentinel",
        "PUBSUB NUMSUB is refused. If Sentinels watch this server, they undo a FAILOVER: follow \"%s\" instead"
            .formatted(Steps.SENTINEL.heading));
    return false;
  }
}
