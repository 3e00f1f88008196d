package dev.millrace.engine.following.sync;

import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An RDB that can tell from its header how much memory its dataset takes, and is then still read
 * from its first byte.
 *
 * <p>Owned by: the master link thread, and then the thread that reads the RDB.
 */
public final class IncomingRdb implements ReadableByteChannel {
  private final ReadableByteChannel source;
  private ByteBuffer head = ByteBuffer.allocate(0);
  private @Nullable ByteArrayOutputStream recording;
  private @Nullable IOException failure;

  public IncomingRdb(ReadableByteChannel source) {
    this.source = source;
  }

  /**
   * Waits for the header, and returns the memory that the dataset takes: 0 only if it is empty, or
   * {@link SecondDatasetRoom#UNKNOWN}. Call at most once, before any read.
   *
   * @param isStock whether Redis or Valkey wrote the RDB. Their figure includes the backlog and the
   *     buffers of clients, and is for other data structures
   */
  public long datasetBytes(boolean isStock) {
    ByteArrayOutputStream seen = new ByteArrayOutputStream();
    recording = seen;
    try (RdbReader reader = new RdbReader(this, 1, false)) {
      Map<String, String> fields = new HashMap<>();
      if (reader.endsAfterHeader(fields)) {
        return 0;
      }
      String used = fields.getOrDefault(RdbHeader.USED_MEMORY, "");
      return !isStock && used.matches("[1-9]\\d{0,17}")
          ? Long.parseLong(used)
          : SecondDatasetRoom.UNKNOWN;
    } catch (IOException _) {
      // The load meets the same failure, and reports it.
      return SecondDatasetRoom.UNKNOWN;
    } finally {
      recording = null;
      head = ByteBuffer.wrap(seen.toByteArray());
    }
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    if (recording != null) {
      return readAndRecord(into, recording);
    }
    if (head.hasRemaining()) {
      int count = Math.min(head.remaining(), into.remaining());
      into.put(head.slice(head.position(), count));
      head.position(head.position() + count);
      return count;
    }
    if (failure != null) {
      throw failure;
    }
    return source.read(into);
  }

  private int readAndRecord(ByteBuffer into, ByteArrayOutputStream seen) throws IOException {
    int start = into.position();
    try {
      return source.read(into);
    } catch (IOException e) {
      failure = e;
      throw e;
    } finally {
      byte[] bytes = new byte[into.position() - start];
      into.get(start, bytes);
      seen.writeBytes(bytes);
    }
  }

  @Override
  public boolean isOpen() {
    return source.isOpen();
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
