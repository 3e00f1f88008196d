package dev.millrace.bench.comparison;

import dev.millrace.bench.servers.Contender;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The servers in a benchmark run, grouped by their role in the report.
 *
 * @param ours this build of Millrace, with one entry per I/O transport
 * @param others any additional builds and configurations
 * @param peers the reference servers, such as Redis and Valkey. Ratios are relative to the best of
 *     them
 */
public record Lineup(List<Contender> ours, List<Contender> others, List<Contender> peers) {
  public List<Contender> all() {
    return Stream.of(ours, others, peers).flatMap(List::stream).toList();
  }

  /** Whether the contender is a peer, or another configuration of one. */
  public boolean runsPeer(Contender contender) {
    return peers.stream().anyMatch(peer -> peer.program().equals(contender.program()));
  }

  /** Whether the contender is this build, or another that is given as "PATH/millrace server". */
  public boolean runsMillrace(Contender contender) {
    return ours.contains(contender) || contender.program().contains("server");
  }

  /**
   * Chooses the executable of a contender's stock replica. A peer gets its own, because an older
   * Redis could not load its RDB file.
   */
  public String replicaProgram(Contender master, String redisServer) {
    return runsPeer(master) ? master.program().getFirst() : redisServer;
  }

  /** Returns a copy with only the servers that have these titles. */
  public Lineup only(Set<String> titles) {
    UnaryOperator<List<Contender>> kept =
        role -> role.stream().filter(each -> titles.contains(each.title())).toList();
    return new Lineup(kept.apply(ours), kept.apply(others), kept.apply(peers));
  }

  /**
   * Returns the titles of the reference servers. If there are none, the last server acts as the
   * reference.
   */
  public List<String> peerTitles() {
    return titles(peers.isEmpty() ? List.of(all().getLast()) : peers);
  }

  /** The titles of the contenders whose ratios are reported. */
  public List<String> ratedTitles() {
    return titles(all()).stream().filter(title -> !peerTitles().contains(title)).toList();
  }

  public List<String> titles() {
    return titles(all());
  }

  public static List<String> titles(List<Contender> contenders) {
    return contenders.stream().map(Contender::title).toList();
  }
}
