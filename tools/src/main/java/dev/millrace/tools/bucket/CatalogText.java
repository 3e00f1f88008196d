package dev.millrace.tools.bucket;

import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The text format in which a {@link Catalog} is stored.
 *
 * <pre>
 *   millrace-backup 1
 *   writer GENERATION-ID
 *   revision N
 *   sequence N
 *   branch IDENTITY OWN-FROM
 *   id OFFSET REPLICATION-ID
 *   base STEM START END BYTES TIMES
 *   stream STEM START END BYTES TIMES
 *   trash MILLIS PREFIX
 *   delete-failure TEXT
 *   crc32c HEX
 * </pre>
 *
 * <p>The revision changes with every write, so that no two writes have the same content and ETag.
 * The {@code id}, {@code base} and {@code stream} lines belong to the {@code branch} line above
 * them. The checksum covers all earlier lines.
 */
final class CatalogText {
  private static final String VERSION = "millrace-backup 1";
  private static final int LAST_LINE_BYTES = "crc32c 12345678\n".length();

  private CatalogText() {}

  /**
   * Returns the first two lines of a catalog, which hold the format version and the writer's name.
   */
  static byte[] head(String writer) {
    return (VERSION + "\nwriter " + writer + "\n").getBytes(StandardCharsets.UTF_8);
  }

  static byte[] encode(Catalog catalog, long revision) {
    List<String> lines = new ArrayList<>();
    lines.add("revision " + revision);
    lines.add("sequence " + catalog.sequence());
    for (StoredBranch branch : catalog.branches()) {
      lines.add("branch " + branch.identity() + " " + branch.ownFrom());
      branch.ids().forEach((offset, id) -> lines.add("id " + offset + " " + id.hex()));
      branch.bases().forEach(base -> lines.add("base " + base.line()));
      branch.stream().forEach(file -> lines.add("stream " + file.line()));
    }
    catalog.trash().forEach((prefix, millis) -> lines.add("trash " + millis + " " + prefix));
    if (!catalog.deleteFailure().isEmpty()) {
      lines.add("delete-failure " + catalog.deleteFailure().replaceAll("\\R", " "));
    }
    String text =
        new String(head(catalog.writer()), StandardCharsets.UTF_8)
            + String.join("\n", lines)
            + "\n";
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    return (text + lastLine(body, body.length)).getBytes(StandardCharsets.UTF_8);
  }

  private static String lastLine(byte[] body, int length) {
    CRC32C crc = new CRC32C();
    crc.update(body, 0, length);
    return "crc32c " + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n";
  }

  static Catalog parse(byte[] bytes, String address) throws IOException {
    int length = Math.max(0, bytes.length - LAST_LINE_BYTES);
    if (!new String(bytes, length, bytes.length - length, StandardCharsets.UTF_8)
        .equals(lastLine(bytes, length))) {
      throw new IOException(address + " is corrupt: checksum mismatch");
    }
    List<String> lines = new String(bytes, 0, length, StandardCharsets.UTF_8).lines().toList();
    if (lines.isEmpty() || !lines.getFirst().equals(VERSION)) {
      throw new IOException(address + " was written by a later version of Millrace");
    }
    try {
      return parse(lines.subList(1, lines.size()));
    } catch (IllegalArgumentException | IndexOutOfBoundsException | NoSuchElementException e) {
      throw new IOException(address + " is corrupt: " + e.getMessage(), e);
    }
  }

  private static Catalog parse(List<String> lines) {
    String writer = "";
    long sequence = 0;
    List<StoredBranch> branches = new ArrayList<>();
    Map<String, Long> trash = new TreeMap<>();
    String deleteFailure = "";
    for (String line : lines) {
      String[] fields = line.split(" ", -1);
      String rest = line.substring(fields[0].length() + 1);
      switch (fields[0]) {
        case "writer" -> writer = rest;
        case "revision" -> {}
        case "sequence" -> sequence = Long.parseLong(rest);
        case "branch" ->
            branches.add(
                new StoredBranch(
                    Long.parseLong(fields[1]),
                    Long.parseLong(fields[2]),
                    new TreeMap<>(),
                    new ArrayList<>(),
                    new ArrayList<>()));
        case "id" ->
            branches.getLast().ids().put(Long.parseLong(fields[1]), new ReplicationId(fields[2]));
        case "base" -> branches.getLast().bases().add(StoredFile.parse(rest));
        case "stream" -> branches.getLast().stream().add(StoredFile.parse(rest));
        case "trash" -> trash.put(fields[2], Long.parseLong(fields[1]));
        case "delete-failure" -> deleteFailure = rest;
        default -> throw new IllegalArgumentException("unknown line: " + line);
      }
    }
    return new Catalog(writer, sequence, branches, trash, deleteFailure);
  }
}
