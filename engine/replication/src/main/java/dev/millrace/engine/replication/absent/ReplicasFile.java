package dev.millrace.engine.replication.absent;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.InfoText;
import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The file next to the AOF directory that persists replica positions across restarts. It exists
 * only while a replica is known, and is used for reporting, for the {@link Grace} period after a
 * restart, and for {@code PromotableStockReplicas}.
 *
 * <pre>
 * millrace-replicas 1 master|replica [stock-sentinel]
 * host port replication-id offset sent-offset since-millis reported[,gap-start] [status]
 * </pre>
 *
 * <p>There is one line per replica. Those with a status are the {@link InheritedReplicas}.
 *
 * <p>Any thread except the executor.
 */
public final class ReplicasFile {
  private static final String HEADER = "millrace-replicas 1 ";
  private static final String MASTER_HEADER = HEADER + "master";
  private static final String REPLICA_HEADER = HEADER + "replica";
  private static final String STOCK_SENTINEL = " stock-sentinel";
  private static final int FIELDS = 7;
  private static final int BYTES_MAX = 4 << 20;

  /**
   * The file's content.
   *
   * @param wasMaster whether this server was a master while the listed replicas were connected;
   *     false if it was itself a replica
   * @param hasStockSentinel whether a stock Sentinel watched it
   */
  public record Content(
      boolean wasMaster,
      boolean hasStockSentinel,
      List<AbsentReplica> replicas,
      List<KnownReplica> inherited) {
    static final Content EMPTY = new Content(false, false, List.of(), List.of());

    /** Converts between the monotonic clock and the file's Unix times. */
    Content shifted(long millis) {
      UnaryOperator<AbsentReplica> shift = each -> each.withSince(each.sinceMillis() + millis);
      return new Content(
          wasMaster,
          hasStockSentinel,
          replicas.stream().map(shift).toList(),
          inherited.stream()
              .map(each -> new KnownReplica(each.status(), shift.apply(each.position()), null))
              .toList());
    }
  }

  private final Path file;
  private boolean closed;

  public ReplicasFile(Path logDirectory) {
    this.file = logDirectory.resolveSibling(logDirectory.getFileName() + ".replicas");
  }

  Path path() {
    return file;
  }

  /**
   * Reads the file; a missing file yields no replicas.
   *
   * @throws IOException if it is unreadable or corrupt
   */
  Content read() throws IOException {
    if (!Files.exists(file)) {
      return Content.EMPTY;
    }
    List<String> lines;
    try (InputStream in = Files.newInputStream(file)) {
      lines = new String(in.readNBytes(BYTES_MAX), StandardCharsets.ISO_8859_1).lines().toList();
    }
    String first = lines.isEmpty() ? "" : lines.getFirst();
    String header = first.replace(STOCK_SENTINEL, "");
    if (!header.equals(MASTER_HEADER) && !header.equals(REPLICA_HEADER)) {
      throw new IOException("its first line is not a known header");
    }
    List<AbsentReplica> replicas = new ArrayList<>();
    List<KnownReplica> inherited = new ArrayList<>();
    for (int i = 1; i < lines.size(); i++) {
      try {
        String[] fields = lines.get(i).split(" ", -1);
        if (fields.length == FIELDS) {
          replicas.add(parse(fields));
        } else if (fields.length == FIELDS + 1) {
          inherited.add(
              new KnownReplica(KnownReplica.Status.valueOf(fields[FIELDS]), parse(fields), null));
        } else {
          throw new IllegalArgumentException(fields.length + " fields");
        }
      } catch (IllegalArgumentException e) {
        throw new IOException("line " + (i + 1) + " is corrupt", e);
      }
    }
    return new Content(
        header.equals(MASTER_HEADER), first.endsWith(STOCK_SENTINEL), replicas, inherited);
  }

  private static AbsentReplica parse(String[] fields) {
    String[] state = fields[6].split(",", 2);
    return new AbsentReplica(
        new ReplicaOf(InfoText.printable(fields[0]), Integer.parseInt(fields[1])),
        ReplicationId.parse(fields[2]),
        Long.parseLong(fields[3]),
        Long.parseLong(fields[4]),
        Long.parseLong(fields[5]),
        Outlook.State.valueOf(state[0]),
        false,
        state.length > 1 ? Long.parseLong(state[1]) : BaseFirstTerms.NO_GAP);
  }

  /** Replaces the content atomically; does nothing after {@link #writeLast}. */
  synchronized void write(Content content) throws IOException {
    if (closed) {
      return;
    }
    if (content.replicas().isEmpty() && content.inherited().isEmpty()) {
      Files.deleteIfExists(file);
      return;
    }
    StringBuilder text = new StringBuilder(content.wasMaster() ? MASTER_HEADER : REPLICA_HEADER);
    text.append(content.hasStockSentinel() ? STOCK_SENTINEL : "");
    content.replicas().forEach(each -> append(text, each));
    for (KnownReplica each : content.inherited()) {
      append(text, each.position());
      text.append(' ').append(each.status());
    }
    byte[] bytes = text.append('\n').toString().getBytes(StandardCharsets.ISO_8859_1);
    WholeFile.write(file, file.resolveSibling(file.getFileName() + ".tmp"), bytes);
  }

  private static void append(StringBuilder text, AbsentReplica each) {
    text.append('\n').append(each.address().host()).append(' ').append(each.address().port());
    text.append(' ').append(each.id()).append(' ').append(each.offset());
    text.append(' ').append(each.sentOffset()).append(' ').append(each.sinceMillis());
    text.append(' ').append(each.reported());
    text.append(each.gapStart() == BaseFirstTerms.NO_GAP ? "" : "," + each.gapStart());
  }

  /** Writes the final content, and prevents an older queued write from overwriting it. */
  synchronized void writeLast(Content content) throws IOException {
    try {
      write(content);
    } finally {
      closed = true;
    }
  }
}
