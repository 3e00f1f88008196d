package dev.millrace.bench.sidebyside;

import dev.millrace.bench.servers.Contender;
import java.util.List;
import java.util.stream.Stream;

/**
 * The contenders of a run, by their role in the report.
 *
 * @param ours this build of Millrace, once per transport
 * @param others further builds and configurations, which do not count as peers
 * @param peers the servers whose best one is the base of the ratios
 */
record Lineup(List<Contender> ours, List<Contender> others, List<Contender> peers) {
  List<Contender> all() {
    return Stream.of(ours, others, peers).flatMap(List::stream).toList();
  }

  /** Without any peer, the last contender is the base of the ratios. */
  List<String> peerTitles() {
    return titles(peers.isEmpty() ? List.of(all().getLast()) : peers);
  }

  /** The titles of the contenders whose ratios are reported. */
  List<String> ratedTitles() {
    return titles(all()).stream().filter(title -> !peerTitles().contains(title)).toList();
  }

  static List<String> titles(List<Contender> contenders) {
    return contenders.stream().map(Contender::title).toList();
  }
}
