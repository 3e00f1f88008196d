package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.HostNames;
import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What tells a voter which entry of {@code consensus-voters} it is, apart from DNS. An empty string
 * tells nothing.
 *
 * @param announced the value of {@code replica-announce-ip}
 * @param machine the machine's host name
 * @param stored the content of the {@link OwnNameFile}; null if there is no Raft log
 */
record OwnNames(String announced, String machine, @Nullable String stored) {
  private static final Logger LOG = LoggerFactory.getLogger(OwnNames.class);

  /** Where a voter's name comes from, and what to do if that name is wrong. */
  enum Source {
    ANNOUNCED("replica-announce-ip", "correct replica-announce-ip"),
    MACHINE("the machine's host name", "set replica-announce-ip to its host"),
    RAFT_LOG("the Raft log in its directory", "start it on an empty directory");

    private final String text;
    private final String remedy;

    Source(String text, String remedy) {
      this.text = text;
      this.remedy = remedy;
    }
  }

  /** The entries that have this voter's name; at least one. */
  record Named(List<ReplicaOf> entries, Source source) {
    IOException refusal(String problem) {
      return new IOException(
          "%s, but %s. If it is another voter, %s".formatted(claim(), problem, source.remedy));
    }

    private String claim() {
      return "this voter is " + entries.getFirst().text() + " according to " + source.text;
    }
  }

  /**
   * Finds the entries that these names allow; null if they say nothing.
   *
   * @param voters the entries with one of this server's ports
   * @param hasListedIp whether one of them is an IP address on which this server listens. The
   *     machine's name may then be that of another voter on the same machine
   * @throws IOException if the names contradict each other or the list
   */
  @Nullable Named findIn(List<ReplicaOf> voters, boolean hasListedIp) throws IOException {
    Named configured = configured(voters, hasListedIp);
    if (stored == null || stored.isEmpty()) {
      return configured;
    }
    List<ReplicaOf> owners =
        voters.stream()
            .filter(each -> stored.equalsIgnoreCase(each.text()) || hasHost(each, stored))
            .toList();
    if (owners.isEmpty()) {
      throw new IOException(
          ("this directory has the Raft log of %s, which is no entry of consensus-voters with this"
                  + " server's port. If this is that voter, correct the list or the port."
                  + " Otherwise start it on an empty directory")
              .formatted(stored));
    }
    if (configured != null && owners.stream().noneMatch(configured.entries::contains)) {
      throw new IOException(
          ("%s, but its directory has the Raft log of %s. Start it on an empty directory, or if it"
                  + " is the latter, set replica-announce-ip to %s")
              .formatted(configured.claim(), stored, owners.getFirst().host()));
    }
    return new Named(owners, Source.RAFT_LOG);
  }

  private @Nullable Named configured(List<ReplicaOf> voters, boolean hasListedIp)
      throws IOException {
    List<ReplicaOf> entries = voters.stream().filter(each -> hasHost(each, announced)).toList();
    if (!entries.isEmpty()) {
      return new Named(entries, Source.ANNOUNCED);
    }
    if (!announced.isEmpty()) {
      String problem =
          ("replica-announce-ip is %s, but consensus-voters has no such host with this server's"
                  + " port. Set it to this voter's host in that list")
              .formatted(announced);
      // Earlier releases ignored such a value, and their voters must start again.
      if (stored == null) {
        throw new IOException(problem);
      }
      LOG.warn("{}", problem);
    }
    entries = voters.stream().filter(each -> isMachine(each.host())).toList();
    return entries.isEmpty() || hasListedIp ? null : new Named(entries, Source.MACHINE);
  }

  private static boolean hasHost(ReplicaOf voter, String host) {
    return voter.host().equalsIgnoreCase(host);
  }

  /** Either name may lack the domain, or a part of it. */
  private boolean isMachine(String host) {
    return !HostNames.isIpAddress(host) && (beginsWith(host, machine) || beginsWith(machine, host));
  }

  private static boolean beginsWith(String name, String labels) {
    return (name + ".").regionMatches(true, 0, labels + ".", 0, labels.length() + 1);
  }
}
