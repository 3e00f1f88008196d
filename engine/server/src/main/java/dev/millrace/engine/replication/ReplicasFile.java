package dev.millrace.engine.replication;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The file next to the AOF directory that persists replica positions across restarts. It exists
 * only while a replica is known, and is used only for reporting and for the {@link Grace} period
 * after a restart.
 *
 * <pre>
 * millrace-replicas 1 master|replica
 * host port replication-id offset sent-offset since-millis reported      one line per replica
 * </pre>
 *
 * <p>Any thread except the executor.
 */
final class ReplicasFile {
  private static final String HEADER = "millrace-replicas 1 ";
  private static final String MASTER_HEADER = HEADER + "master";
  private static final String REPLICA_HEADER = HEADER + "replica";
  private static final int FIELDS = 7;
  private static final int BYTES_MAX = 4 << 20;

  /**
   * The file's content.
   *
   * @param wasMaster whether this server was a master while the listed replicas were connected;
   *     false if it was itself a replica
   */
  record Content(boolean wasMaster, List<AbsentReplica> replicas) {}

  private final Path file;
  private boolean closed;

  ReplicasFile(Path logDirectory) {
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
      return new Content(false, List.of());
    }
    List<String> lines;
    try (InputStream in = Files.newInputStream(file)) {
      lines = new String(in.readNBytes(BYTES_MAX), StandardCharsets.ISO_8859_1).lines().toList();
    }
    String header = lines.isEmpty() ? "" : lines.getFirst();
    if (!header.equals(MASTER_HEADER) && !header.equals(REPLICA_HEADER)) {
      throw new IOException("its first line is not a known header");
    }
    List<AbsentReplica> replicas = new ArrayList<>();
    for (int i = 1; i < lines.size(); i++) {
      try {
        replicas.add(parse(lines.get(i)));
      } catch (IllegalArgumentException e) {
        throw new IOException("line " + (i + 1) + " is corrupt", e);
      }
    }
    return new Content(header.equals(MASTER_HEADER), replicas);
  }

  private static AbsentReplica parse(String line) {
    String[] fields = line.split(" ", -1);
    if (fields.length != FIELDS) {
      throw new IllegalArgumentException(fields.length + " fields");
    }
    return new AbsentReplica(
        new ReplicaOf(Replica.printable(fields[0]), Integer.parseInt(fields[1])),
        ReplicationId.parse(fields[2]),
        Long.parseLong(fields[3]),
        Long.parseLong(fields[4]),
        Long.parseLong(fields[5]),
        Outlook.State.valueOf(fields[6]));
  }

  /** Replaces the content atomically; does nothing after {@link #writeLast}. */
  synchronized void write(Content content) throws IOException {
    if (closed) {
      return;
    }
    if (content.replicas().isEmpty()) {
      Files.deleteIfExists(file);
      return;
    }
    StringBuilder text = new StringBuilder(content.wasMaster() ? MASTER_HEADER : REPLICA_HEADER);
    for (AbsentReplica each : content.replicas()) {
      text.append('\n').append(each.address().host()).append(' ').append(each.address().port());
      text.append(' ').append(each.id()).append(' ').append(each.offset());
      text.append(' ').append(each.sentOffset()).append(' ').append(each.sinceMillis());
      text.append(' ').append(each.reported());
    }
    byte[] bytes = text.append('\n').toString().getBytes(StandardCharsets.ISO_8859_1);
    WholeFile.write(file, file.resolveSibling(file.getFileName() + ".tmp"), bytes);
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
