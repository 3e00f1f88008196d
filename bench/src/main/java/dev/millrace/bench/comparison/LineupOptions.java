package dev.millrace.bench.comparison;

import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options that select the servers to compare. */
public final class LineupOptions {
  /** The names that {@code --contenders} accepts. */
  private static final List<String> ALL =
      List.of("millrace", "epoll", "redis7", "redis8", "valkey9");

  private static final Pattern VERSION = Pattern.compile("(\\w+) server v=(\\S+)");

  @Option(
      names = "--contenders",
      split = ",",
      description =
          "Any of millrace, epoll (Millrace with io-transport epoll), redis7, redis8, valkey9."
              + " The default depends on the benchmark. REDIS8 and VALKEY9 name the directories of the"
              + " last two.")
  private @Nullable List<String> contenders;

  @Option(names = "--millrace-only", description = "Leave out the peers and --also.")
  private boolean millraceOnly;

  @Option(names = "--all", paramLabel = "DIRECTIVE=VALUE", description = "For all contenders.")
  private List<String> forAll = List.of();

  @Option(names = "--millrace", paramLabel = "DIRECTIVE=VALUE", description = "For Millrace only.")
  private List<String> forMillrace = List.of();

  @Option(
      names = "--launcher",
      description = "The launcher of the Millrace to measure. Default: this checkout's ./millrace.")
  private @Nullable Path launcher;

  @Option(
      names = "--also",
      paramLabel = "TITLE=COMMAND",
      description =
          "One more server that accepts redis-server's directives, such as"
              + " 'Before=../old/millrace server'. It does not count as a peer. Repeatable.")
  private List<String> also = List.of();

  @Option(
      names = "--redis-server",
      description = "The executable of redis7 and of Millrace's stock replicas.")
  private String redisServer = "redis-server";

  @Option(names = "--clusters", description = "Also run each server as a cluster of one master.")
  private boolean clusters;

  public String redisServer() {
    return redisServer;
  }

  /**
   * Returns the servers that the options select. Throws {@link IllegalArgumentException} if the
   * options are invalid.
   *
   * @param defaults the default servers if {@code --contenders} is not given
   */
  public Lineup lineup(Contender checkout, List<String> defaults, Consumer<String> warnings)
      throws IOException {
    Contender build = launcher == null ? checkout : Contender.millrace(launcher);
    Contender millrace = configured(build).with(directives(forMillrace));
    List<Contender> ours = new ArrayList<>();
    List<Contender> peers = new ArrayList<>();
    List<Contender> others = new ArrayList<>();
    also.forEach(each -> others.add(configured(Contender.parse(each))));
    for (String name : Objects.requireNonNullElse(contenders, defaults)) {
      switch (name) {
        case "millrace" -> ours.add(millrace);
        case "epoll" ->
            ours.add(millrace.with("Millrace on epoll", List.of("--io-transport", "epoll")));
        case "redis7" -> peers.add(peer(redisServer));
        case "redis8" -> findPeer("REDIS8", "redis", "8.8.0", warnings).ifPresent(peers::add);
        case "valkey9" -> findPeer("VALKEY9", "valkey", "9.1.0", warnings).ifPresent(peers::add);
        default ->
            throw new IllegalArgumentException("--contenders: '" + name + "' is not one of " + ALL);
      }
    }
    if (millraceOnly) {
      peers.clear();
      others.clear();
    }
    if (clusters) {
      new Lineup(ours, others, peers).all().forEach(each -> others.add(ClusterNodes.of(each)));
    }
    // Remove duplicates, because --redis-server may name the same binary as redis8 or valkey9.
    Lineup lineup = new Lineup(ours, others, peers.stream().distinct().toList());
    List<String> titles = lineup.titles();
    if (Set.copyOf(titles).size() < titles.size()) {
      throw new IllegalArgumentException("two contenders have the same title: " + titles);
    }
    return lineup;
  }

  /** Lists the directives that the user has given, as an addition to a description of settings. */
  public String describeDirectives() {
    List<String> given = new ArrayList<>(forAll);
    forMillrace.forEach(each -> given.add(each + " (Millrace only)"));
    return given.isEmpty() ? "" : ", except " + String.join(", ", given);
  }

  /** Adds {@code --all}, which the contender's own directives override. */
  public Contender configured(Contender server) {
    return new Contender(server.title(), server.program(), directives(forAll))
        .with(server.ownDirectives());
  }

  private static List<String> directives(List<String> given) {
    List<String> all = new ArrayList<>();
    for (String each : given) {
      ComparisonCommand.require(each.indexOf('=') > 0, "'" + each + "' is not DIRECTIVE=VALUE");
      all.addAll(Contender.words("--" + each.replaceFirst("=", " ")));
    }
    return all;
  }

  /**
   * Finds the executable of a reference server. If the given environment variable is set, it names
   * the directory to search. Otherwise this searches the directory into which {@code
   * config/test-programs} installs the server.
   */
  private Optional<Contender> findPeer(
      String variable, String product, String version, Consumer<String> warnings)
      throws IOException {
    String given = System.getenv(variable);
    Path installed =
        Path.of(System.getProperty("user.home"), ".cache/millrace", product + "-" + version, "bin");
    Path program = (given == null ? installed : Path.of(given)).resolve(product + "-server");
    if (Files.isExecutable(program)) {
      return Optional.of(peer(program.toAbsolutePath().toString()));
    }
    String problem = program + " is missing; set " + variable + " or run config/test-programs long";
    if (contenders != null || given != null) {
      throw new IllegalArgumentException(problem);
    }
    warnings.accept("skipping a peer: " + problem);
    return Optional.empty();
  }

  /** Describes a reference server, taking its title from the output of {@code --version}. */
  private Contender peer(String program) throws IOException {
    Matcher version = VERSION.matcher(Programs.output(new ProcessBuilder(program, "--version")));
    String title = version.find() ? version.group(1) + " " + version.group(2) : program;
    return configured(Contender.redis(title, program));
  }
}
