package dev.millrace.engine.web;

import dev.millrace.engine.web.Condition.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Says what is not well on this server. A condition is a fault at once, so before its alert fires.
 * One that normally passes by itself, as in a replica's return, is a note until then.
 *
 * <p>Owned by: http thread.
 */
final class Verdict {
  /** A finding with the severity that it has now. */
  record Entry(Severity severity, Finding finding) {}

  private record Key(Condition condition, String subject) {
    Key(Finding finding) {
      this(finding.condition(), finding.subject());
    }
  }

  private final ServerChecks server = new ServerChecks();
  private final ReplicaChecks replica = new ReplicaChecks();
  private final ReaderChecks readers = new ReaderChecks();
  private Map<Key, Long> sinceMillis = Map.of();

  /** Records the counters, and since when each condition holds. Called once a second. */
  void sample(Facts facts) {
    server.sample(facts);
    replica.sample(facts);
    readers.sample(facts);
    Map<Key, Long> holding = new HashMap<>();
    findings(facts).forEach(finding -> holding.put(new Key(finding), since(finding, facts)));
    sinceMillis = holding;
  }

  /** Every condition that holds. */
  List<Finding> findings(Facts facts) {
    List<Finding> found = new ArrayList<>();
    server.check(facts, found);
    replica.check(facts.info(), found);
    readers.check(facts, found);
    FailoverChecks.check(facts, found);
    return found;
  }

  /** What to tell the operator, the most urgent first, and nothing twice. */
  List<Entry> entries(Facts facts) {
    Set<String> told = new HashSet<>();
    return findings(facts).stream()
        .map(finding -> new Entry(severity(finding, facts), finding))
        .sorted(
            Comparator.comparing(Entry::severity).thenComparing(each -> each.finding.condition()))
        .filter(each -> told.add(each.finding.text()))
        .toList();
  }

  private Severity severity(Finding finding, Facts facts) {
    long heldMillis = facts.nowMillis() - since(finding, facts);
    return finding.isExpected() && heldMillis < finding.condition().alertDelay.toMillis()
        ? Severity.NOTE
        : finding.condition().severity;
  }

  private long since(Finding finding, Facts facts) {
    return sinceMillis.getOrDefault(new Key(finding), facts.nowMillis());
  }
}
