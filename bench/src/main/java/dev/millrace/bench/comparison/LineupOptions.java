package dev.millrace.bench.comparison;

import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
  public static final List<String> ALL =
      List.of("millrace", "epoll", "redis7", "redis8", "valkey9");

  private static final Pattern VERSION = Pattern.compile("(\\w+) server v=(\\S+)");

  @Option(
      names = "--contenders",
      split = ",",
      description =
          "Any of millrace, epoll (Millrace with io-transport epoll), redis7, redis8, valkey9."
              + " Default: all that are installed; bench/latency leaves out redis7, and"
              + " bench/applications, bench/commands and bench/replication also epoll. REDIS8 and"
              + " VALKEY9 name the directories of the last two.")
  private @Nullable List<String> contenders;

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
    Contender millrace = launcher == null ? checkout : Contender.millrace(launcher);
    List<Contender> ours = new ArrayList<>();
    List<Contender> peers = new ArrayList<>();
    List<Contender> others = new ArrayList<>(also.stream().map(Contender::parse).toList());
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
    if (clusters) {
      new Lineup(ours, others, peers).all().forEach(each -> others.add(ClusterNodes.of(each)));
    }
    // Remove duplicates, because --redis-server may name the same binary as redis8 or valkey9.
    Lineup lineup = new Lineup(ours, others, peers.stream().distinct().toList());
    List<String> titles = Lineup.titles(lineup.all());
    if (Set.copyOf(titles).size() < titles.size()) {
      throw new IllegalArgumentException("two contenders have the same title: " + titles);
    }
    return lineup;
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
  private static Contender peer(String program) throws IOException {
    Process process = new ProcessBuilder(program, "--version").redirectErrorStream(true).start();
    Matcher version =
        VERSION.matcher(
            new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    return Contender.redis(
        version.find() ? version.group(1) + " " + version.group(2) : program, program);
  }
}
