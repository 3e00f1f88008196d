package dev.millrace.engine.consensus;

import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.ReplicaOf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Polls {@code VOTER STATUS}, so that INFO can show the voters without waiting for them.
 *
 * <p>Owned by: executor thread.
 */
final class VoterWatch {
  private static final int TICKS_BETWEEN_POLLS = 50;
  private static final Set<String> VOTING = Set.of("leader", "follower");
  private static final Pattern LINE = Pattern.compile("(\\S+) state=(\\S+).*");

  private final VoterClient voters;

  /** Each voter's state, by address. */
  private final Map<String, String> states = new TreeMap<>();

  private long ticksUntilPoll;

  VoterWatch(VoterClient voters, List<ReplicaOf> configured) {
    this.voters = voters;
    configured.forEach(voter -> states.put(voter.text(), "unknown"));
  }

  void tick() {
    if (ticksUntilPoll-- == 0) {
      voters.ask(List.of("VOTER", "STATUS"), (lines, _) -> update(lines));
    }
  }

  private void update(@Nullable List<String> lines) {
    ticksUntilPoll = TICKS_BETWEEN_POLLS;
    if (lines == null) {
      states.replaceAll((_, _) -> "unreachable");
      return;
    }
    states.clear();
    lines.stream()
        .map(LINE::matcher)
        .filter(Matcher::matches)
        .forEach(line -> states.put(line.group(1), line.group(2)));
  }

  /** How many more voters may fail, or -1 if there is no quorum. */
  long toleratedFailures() {
    long voting = states.values().stream().filter(VOTING::contains).count();
    return Math.max(-1, voting - (states.size() / 2 + 1));
  }

  void write(InfoWriter out) {
    out.field("consensus_tolerated_voter_failures", toleratedFailures());
    int number = 0;
    for (Map.Entry<String, String> voter : states.entrySet()) {
      out.field(
          "consensus_voter" + number++, "address=" + voter.getKey() + ",state=" + voter.getValue());
    }
  }
}
