package dev.millrace.engine.offline;

import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.EnvelopeReader;
import dev.millrace.aof.zstd.UndecodableException;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.engine.snapshot.RdbVisitor;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * An RDB file that a user gives to a tool: plain, gzipped, or compressed by Valkey. The content
 * decides, not the name. It is streamed, and can be read several times.
 *
 * <p>Owned by: one thread.
 */
public final class RdbFile implements AutoCloseable {
  /** The number of databases that tools allow for, because no file records that directive. */
  public static final int DATABASES = 1000;

  private static final String GZIP_MAGIC = "\037\213";
  private static final int BUFFER_BYTES = 64 << 10;

  /** {@code redis-cli --rdb -} leaves the end mark of a diskless transfer after the RDB. */
  private static final String HARMLESS_TAIL = "(\\p{XDigit}{40})?[\\s\\x00]*";

  private final Path path;
  private final FileChannel file;
  private boolean hasMoreData;

  public RdbFile(Path path) throws IOException {
    this.path = path;
    this.file = FileChannel.open(path);
  }

  /**
   * Reads the RDB from its start, and verifies its checksum.
   *
   * @return the RDB version
   * @throws IOException that names the file, if it is corrupt, truncated or not an RDB
   */
  public int read(RdbVisitor visitor) throws IOException {
    try (EnvelopeReader plain = new EnvelopeReader(fromStart(), Envelope.RDB);
        RdbReader reader = new RdbReader(plain, DATABASES, true)) {
      reader.read(visitor);
      // Reading on also verifies gzip's checksum, the only one of a file without `rdbchecksum`.
      String tail = StandardCharsets.ISO_8859_1.decode(reader.trailingBytes()) + next(plain);
      hasMoreData = !tail.matches(HARMLESS_TAIL);
      return reader.version();
    } catch (RdbFormatException | UndecodableException e) {
      throw new IOException(path + ": " + e.getMessage() + archiveHint(), e);
    } catch (ZipException | EOFException e) {
      throw new IOException(path + ": the gzip data is truncated or corrupt", e);
    }
  }

  /** Whether {@link #read} found data after the RDB, such as the commands of an AOF. */
  public boolean hasMoreData() {
    return hasMoreData;
  }

  /** How far the current {@link #read} has come. Any thread. */
  public long percentRead() {
    try {
      return 100 * file.position() / Math.max(1, file.size());
    } catch (IOException closed) {
      return 100;
    }
  }

  private ReadableByteChannel fromStart() throws IOException {
    boolean isGzipped = next(file.position(0)).startsWith(GZIP_MAGIC);
    InputStream bytes = Channels.newInputStream(file.position(0));
    return isGzipped ? Channels.newChannel(new GZIPInputStream(bytes, BUFFER_BYTES)) : file;
  }

  private String archiveHint() {
    try {
      // The signatures of zip, bzip2, xz, zstd, lz4, gzip within gzip, and tar.
      String archive = "(?s)(PK|BZh|\3757zXZ|\\(\265/\375|\004\"M\030|\037\213|.{257}ustar).*";
      return next(fromStart()).matches(archive)
          ? ". It is an archive, or not compressed with gzip alone: unpack it first"
          : "";
    } catch (IOException corrupt) {
      return "";
    }
  }

  private static String next(ReadableByteChannel from) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BUFFER_BYTES);
    for (int count = 1; count > 0 && bytes.hasRemaining(); ) {
      count = from.read(bytes);
    }
    return StandardCharsets.ISO_8859_1.decode(bytes.flip()).toString();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
