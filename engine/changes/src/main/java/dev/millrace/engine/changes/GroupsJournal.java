package dev.millrace.engine.changes;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A journal of consumer group updates since the {@link GroupsFile} was last saved. Each record is
 * written before the client gets its reply, but is never fsynced. An update thus costs one system
 * call and survives a process crash.
 *
 * <pre>
 * record   = body length (4 bytes), checksum (4), body
 * body     = for each argument: its length (4), its bytes
 * checksum = CRC32C of the body, XOR the CRC32C of the saved file
 * </pre>
 *
 * <p>Reading stops at the first checksum mismatch. A crash can leave an old journal next to a newly
 * saved file. That journal is ignored, because its checksums were computed with the previous file.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class GroupsJournal {
  private static final int HEADER_BYTES = 2 * Integer.BYTES;

  private final Path path;
  private @Nullable FileChannel channel;
  private int savedChecksum;
  private long bytes;

  GroupsJournal(Path path) {
    this.path = path;
  }

  /**
   * Reads the journal's records, oldest first. {@code saved} is the content of the state file,
   * which is needed to verify the records' checksums.
   */
  List<List<byte[]>> read(byte[] saved) throws IOException {
    List<List<byte[]>> records = new ArrayList<>();
    if (!Files.exists(path)) {
      return records;
    }
    int seed = checksum(ByteBuffer.wrap(saved));
    ByteBuffer rest = ByteBuffer.wrap(Files.readAllBytes(path));
    while (rest.remaining() >= HEADER_BYTES) {
      int length = rest.getInt();
      int expected = rest.getInt();
      if (length <= 0 || length > rest.remaining()) {
        break;
      }
      ByteBuffer body = rest.slice(rest.position(), length);
      if ((checksum(body.duplicate()) ^ seed) != expected) {
        break;
      }
      records.add(arguments(body));
      rest.position(rest.position() + length);
    }
    return records;
  }

  private static List<byte[]> arguments(ByteBuffer body) {
    List<byte[]> arguments = new ArrayList<>();
    while (body.hasRemaining()) {
      byte[] argument = new byte[body.getInt()];
      body.get(argument);
      arguments.add(argument);
    }
    return arguments;
  }

  /**
   * Empties the journal. Call after saving the consumer groups to the state file.
   *
   * @param saved the state file's new content
   */
  void restart(byte[] saved) throws IOException {
    savedChecksum = checksum(ByteBuffer.wrap(saved));
    bytes = 0;
    close();
    Files.deleteIfExists(path);
  }

  /** Appends a record. If the write fails partway, the next call overwrites the partial record. */
  void append(List<byte[]> arguments) throws IOException {
    int length = arguments.stream().mapToInt(argument -> Integer.BYTES + argument.length).sum();
    ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + length).position(HEADER_BYTES);
    arguments.forEach(argument -> record.putInt(argument.length).put(argument));
    record.putInt(0, length);
    record.putInt(Integer.BYTES, checksum(record.slice(HEADER_BYTES, length)) ^ savedChecksum);
    record.flip();
    FileChannel out = channel;
    if (out == null) {
      out = FileChannel.open(path, CREATE, WRITE, TRUNCATE_EXISTING);
      channel = out;
    }
    while (record.hasRemaining()) {
      out.write(record, bytes + record.position());
    }
    bytes += record.limit();
  }

  long bytes() {
    return bytes;
  }

  void close() throws IOException {
    FileChannel open = channel;
    channel = null;
    if (open != null) {
      open.close();
    }
  }

  private static int checksum(ByteBuffer content) {
    CRC32C crc = new CRC32C();
    crc.update(content);
    return (int) crc.getValue();
  }
}
