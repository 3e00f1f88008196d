package dev.millrace.engine.changes;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.rewrite.CommandWriter;
import dev.millrace.engine.rewrite.Transit;
import dev.millrace.engine.rewrite.ValueParts;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.RdbVisitor;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.ValueSource;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.BitSet;
import java.util.function.LongSupplier;

/**
 * Converts a base RDB into a {@link Snapshot} file, which holds the commands that create each key.
 * Only one value is in memory at a time. The file may use at most half of the free disk space.
 *
 * <p>Owned by: the thread {@code changes-snapshot}.
 */
final class SnapshotWriter implements RdbVisitor, AutoCloseable {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final long SPACE_CHECK_BYTES = 4 << 20;
  private static final byte[] SET = ascii("SET");
  private static final byte[] RESTORE = ascii("RESTORE");
  private static final byte[] PEXPIREAT = ascii("PEXPIREAT");
  private static final byte[] FUNCTION = ascii("FUNCTION");
  private static final byte[] LOAD = ascii("LOAD");
  private static final byte[] REPLACE = ascii("REPLACE");

  private final DataOutputStream file;
  private final LongSupplier freeBytes;
  private final RequestBuffer batch = new RequestBuffer();
  private final Request request = new Request();
  private final DumpPayload payload = new DumpPayload();
  private final CommandWriter out;
  private final Transit transit;
  private final ValueParts parts;
  private final BitSet copies = new BitSet();
  private int database;
  private long position;
  private long spaceCheckedAt;

  SnapshotWriter(
      Environment environment,
      FileChannel channel,
      LongSupplier freeBytes,
      CommandLookup commands,
      EncodingLimits encodings) {
    this.freeBytes = freeBytes;
    file =
        new DataOutputStream(
            new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES));
    out = new CommandWriter(commands, batch, this::write);
    transit = new Transit(environment, encodings);
    parts = new ValueParts(out, transit.types());
  }

  @Override
  public void functionLibrary(long address, long bytes) {
    out.word(FUNCTION).word(LOAD).word(REPLACE).bytes(address, Math.toIntExact(bytes)).end();
  }

  @Override
  public void integer(RdbEntry key, long value) {
    if (CopyMarks.isMarker(key.keyAddress(), key.keyLength())) {
      copies.or(CopyMarks.slots(key.keyAddress(), value));
      return;
    }
    begin(SET, key).number(value).end();
    expire(key);
  }

  @Override
  public void string(RdbEntry key, long address, long bytes) {
    begin(SET, key).bytes(address, Math.toIntExact(bytes)).end();
    expire(key);
  }

  @Override
  public void value(RdbEntry key, int rdbType, ValueSource from) throws IOException {
    long entry = transit.load(key, rdbType, from);
    if (entry == 0) {
      return;
    }
    if (parts.isSplittable(entry)) {
      select(key);
      parts.write(entry);
    } else {
      moduleValue(key, entry);
    }
    expire(key);
    transit.drop(entry);
  }

  private void moduleValue(RdbEntry key, long entry) throws IOException {
    ModuleType.ReadableForm readable =
        (name, argument, text, bytes) ->
            begin(ascii(name), key).word(ascii(argument)).bytes(text, bytes).end();
    if (transit.types().moduleOf(entry).writeReadable(entry, readable)) {
      return;
    }
    if (!payload.encode(entry, transit.stored(), false)) {
      throw new IOException("a value cannot be serialized");
    }
    begin(RESTORE, key).number(0).bytes(payload.address(), payload.length()).end();
  }

  private void expire(RdbEntry key) {
    if (key.expireAtMillis() != RdbEntry.NONE) {
      begin(PEXPIREAT, key).number(key.expireAtMillis()).end();
    }
  }

  private CommandWriter begin(byte[] command, RdbEntry key) {
    select(key);
    return out.word(command).bytes(key.keyAddress(), key.keyLength());
  }

  private void select(RdbEntry key) {
    if (key.database() != database) {
      out.flush();
      database = key.database();
    }
  }

  private RequestBuffer write(RequestBuffer commands) {
    try {
      for (int i = 0; i < commands.count(); i++) {
        commands.select(i, request);
        writeRequest();
      }
      if (position - spaceCheckedAt >= SPACE_CHECK_BYTES) {
        spaceCheckedAt = position;
        if (freeBytes.getAsLong() < position) {
          throw new IOException("it needs more than half of the volume's free space");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return commands;
  }

  private void writeRequest() throws IOException {
    String head = "*" + request.argc() + "\r\n";
    long bytes = head.length();
    for (int i = 0; i < request.argc(); i++) {
      bytes += lengthLine(i).length() + request.length(i) + 2L;
    }
    file.writeLong(position);
    file.writeLong(bytes);
    file.writeInt(database);
    file.write(ascii(head));
    for (int i = 0; i < request.argc(); i++) {
      file.write(ascii(lengthLine(i)));
      for (long at = 0; at < request.length(i); at += BUFFER_BYTES) {
        int length = (int) Math.min(BUFFER_BYTES, request.length(i) - at);
        file.write(Memory.bytes(request.address(i) + at, length));
      }
      file.writeBytes("\r\n");
    }
    position += Snapshot.HEADER_BYTES + bytes;
  }

  private String lengthLine(int argument) {
    return "$" + request.length(argument) + "\r\n";
  }

  /**
   * The slots that belong to another shard. Their keys in the RDB are only copies made by a slot
   * migration.
   */
  BitSet copies() {
    return copies;
  }

  /** Writes what is still buffered. */
  void finish() throws IOException {
    out.flush();
    file.flush();
  }

  /** Frees the buffers, but leaves the snapshot file open. */
  @Override
  public void close() {
    out.close();
    batch.close();
    payload.close();
    transit.close();
  }
}
