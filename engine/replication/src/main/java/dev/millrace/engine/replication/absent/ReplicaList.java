package dev.millrace.engine.replication.absent;

import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.retention.Claim;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.InfoText;
import dev.millrace.engine.config.ReplicaOf;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The format of {@code REPLCONF other-replicas}, by which a replica learns of its master's other
 * replicas. The replica sends its own list as the argument, and gets the master's.
 *
 * <p>A list has a line for its sender, and then one for each {@link KnownReplica}. It uses ages
 * instead of timestamps, so clocks need not be synchronised. A later release may add fields.
 *
 * <pre>
 *   status host port id offset sent-offset silent-millis grace-millis|-1 grace-end-offset rolls-back
 *   [gap-start]
 * </pre>
 *
 * <p>A server that announces no address writes its own as {@code *}, and the reader takes that of
 * the connection.
 */
public final class ReplicaList {
  /** The option of REPLCONF. A master that has it appends this word to its position. */
  public static final String OPTION = "other-replicas";

  /** The most that a list takes. */
  public static final int BYTES_MAX = 128 << 10;

  /** The master, its absent replicas, and as many connected ones as a promotion can list. */
  private static final int ENTRIES_MAX = 1 + 2 * AbsentReplicas.ENTRIES_MAX;

  private static final String PEER = "*";
  private static final int FIELDS = 10;

  private ReplicaList() {}

  /** A server's own address, from {@code replica-announce-ip} and the port that it announces. */
  public static ReplicaOf ownAddress(String announcedHost, int port) {
    return new ReplicaOf(announcedHost.isEmpty() ? PEER : InfoText.printable(announcedHost), port);
  }

  /** Formats a list. If it is too long, the replicas at the lowest offsets stay. */
  public static String format(
      ReplicaOf self, ReplicationId id, Stream<KnownReplica> others, long nowMillis) {
    AbsentReplica own =
        new AbsentReplica(self, id, 0, Long.MAX_VALUE, nowMillis, Outlook.State.RESUMABLE, false);
    List<KnownReplica> all = new ArrayList<>();
    all.add(new KnownReplica(KnownReplica.Status.MASTER, own, null));
    others
        .sorted(Comparator.comparingLong(each -> each.position().offset()))
        .limit(ENTRIES_MAX - 1)
        .forEach(all::add);
    StringBuilder text = new StringBuilder();
    for (KnownReplica replica : all) {
      AbsentReplica at = replica.position();
      Grace grace = replica.grace();
      text.append(replica.status()).append(' ').append(at.address().host());
      text.append(' ').append(at.address().port()).append(' ').append(at.id());
      text.append(' ').append(at.offset()).append(' ').append(at.sentOffset());
      text.append(' ').append(Math.max(0, nowMillis - at.sinceMillis()));
      text.append(' ').append(grace == null ? -1 : Math.max(0, nowMillis - grace.sinceMillis()));
      text.append(' ').append(grace == null ? 0 : grace.claim().disconnectedOffset());
      text.append(' ').append(replica.rollsBack());
      text.append(at.gapStart() == BaseFirstTerms.NO_GAP ? "" : " " + at.gapStart()).append('\n');
    }
    return text.toString();
  }

  /**
   * Parses a list.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static List<KnownReplica> parse(String text, String peerHost, long nowMillis) {
    return text.lines().limit(ENTRIES_MAX).map(line -> entry(line, peerHost, nowMillis)).toList();
  }

  private static KnownReplica entry(String line, String peerHost, long nowMillis) {
    String[] fields = line.split(" ", -1);
    if (fields.length < FIELDS) {
      throw new IllegalArgumentException("a line has " + fields.length + " fields");
    }
    AbsentReplica position =
        new AbsentReplica(
            address(fields[1], fields[2], peerHost),
            ReplicationId.parse(fields[3]),
            Long.parseLong(fields[4]),
            Long.parseLong(fields[5]),
            nowMillis - Long.parseLong(fields[6]),
            Outlook.State.RESUMABLE,
            false,
            fields.length > FIELDS ? Long.parseLong(fields[FIELDS]) : BaseFirstTerms.NO_GAP);
    long graceMillis = Long.parseLong(fields[7]);
    Claim claim = new Claim(position.neededOffset(), Long.parseLong(fields[8]));
    return new KnownReplica(
        KnownReplica.Status.valueOf(fields[0]),
        position,
        graceMillis < 0 ? null : new Grace(position, claim, nowMillis - graceMillis),
        Boolean.parseBoolean(fields[9]));
  }

  private static ReplicaOf address(String host, String port, String peerHost) {
    return new ReplicaOf(
        InfoText.printable(host.equals(PEER) ? peerHost : host), Integer.parseInt(port));
  }
}
