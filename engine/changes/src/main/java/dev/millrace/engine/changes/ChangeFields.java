package dev.millrace.engine.changes;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.value.stream.StreamFields;
import dev.millrace.engine.value.stream.StreamType;
import java.util.Arrays;
import java.util.List;

/**
 * Builds the fields of a change stream entry: {@code time}, {@code db}, {@code command}, optionally
 * {@code key} and {@code transaction}, and the arguments as {@code arg1} and so on. Avoids
 * allocation, because GC pauses would stall the server's other threads.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class ChangeFields implements StreamFields, AutoCloseable {
  /**
   * The buffer size for one field name or generated value. The longest values are numbers and
   * command names.
   */
  private static final int TEXT_BYTES = 64;

  /** The buffer size for a field name such as {@code arg12}. The number has at most ten digits. */
  private static final int NAME_BYTES = 16;

  private static final int FIELDS = 8;

  /**
   * A field of a change stream entry, such as {@code time} or {@code db}. Holds the addresses of
   * its name and of a buffer for its value.
   */
  private record Field(long name, int nameLength, long value) {}

  private final Region texts = new Region(2L * FIELDS * TEXT_BYTES);
  private int textsUsed;

  private final Field time = field("time");
  private final Field db = field("db");
  private final Field command = field("command");
  private final Field key = field("key");
  private final Field transaction = field("transaction");
  private final Field omitted = field("omitted");
  private final Field snapshot = field("snapshot");
  private final Field migration = field("migration");

  /** The names {@code arg0}, {@code arg1}, … in fixed-size slots. */
  private Region argumentNames = new Region(NAME_BYTES);

  private int argumentsNamed;

  private long[] addresses = new long[32];
  private int[] lengths = new int[32];
  private int parts;

  ChangeFields() {
    nameArguments(16);
  }

  private Field field(String name) {
    long at = texts.address() + textsUsed;
    textsUsed += 2 * TEXT_BYTES;
    return new Field(at, put(at, name), at + TEXT_BYTES);
  }

  private static int put(long address, String text) {
    byte[] bytes = StreamArguments.bytes(text);
    Memory.put(address, bytes, 0, bytes.length);
    return bytes.length;
  }

  private void nameArguments(int count) {
    if (count <= argumentsNamed) {
      return;
    }
    int more = Math.max(count, 2 * argumentsNamed);
    argumentNames = argumentNames.exchange((long) more * NAME_BYTES);
    for (int i = 0; i < more; i++) {
      put(argumentNames.address() + (long) i * NAME_BYTES, "arg" + i);
    }
    argumentsNamed = more;
  }

  /**
   * Sets the fields from a write command, without copying its arguments.
   *
   * @param millis an upper bound on the time of the write; -1 if unknown
   */
  void set(long millis, int database, long transactionOffset, Request request) {
    parts = 0;
    number(time, millis);
    number(db, database);
    addCommandName(request);
    int first = keyOf(request);
    if (first > 0) {
      add(key, request.address(first), request.length(first));
    }
    if (transactionOffset != ChangeLog.NO_TRANSACTION) {
      number(transaction, transactionOffset);
    }
    int before = parts;
    nameArguments(request.argc());
    for (int i = 1; i < request.argc(); i++) {
      add(argumentNames.address() + (long) i * NAME_BYTES, 3 + Decimal.length(i));
      add(request.address(i), request.length(i));
    }
    if (StreamType.isTooLong(this)) {
      parts = before;
      number(omitted, request.wireLength());
    }
  }

  /** Marks the current change as made by a slot migration. */
  void markAsMigration(MigrationLabel label) {
    String word = label.word();
    for (int i = 0; i < word.length(); i++) {
      Memory.putByte(migration.value() + i, (byte) word.charAt(i));
    }
    add(migration, migration.value(), word.length());
  }

  /** Marks the current change as a snapshot entry. */
  void markAsSnapshot() {
    add(snapshot, snapshot.value(), put(snapshot.value(), "true"));
  }

  /**
   * Sets the fields of the entry that marks the end of a snapshot. Its command is PING, so that a
   * consumer can apply it like any other entry.
   */
  void setSnapshotEnd(long millis) {
    parts = 0;
    number(time, millis);
    number(db, 0);
    add(command, command.value(), put(command.value(), "PING"));
    add(snapshot, snapshot.value(), put(snapshot.value(), "last"));
  }

  /** Adds a numeric field; a negative value yields an empty string. */
  private void number(Field field, long value) {
    add(field, field.value(), value < 0 ? 0 : Decimal.format(value, field.value()));
  }

  /** Adds the command name in upper case. */
  private void addCommandName(Request request) {
    long at = command.value();
    int length = Math.min(request.length(0), TEXT_BYTES);
    for (int i = 0; i < length; i++) {
      byte letter = Memory.getByte(request.address(0) + i);
      Memory.putByte(at + i, (byte) (letter >= 'a' && letter <= 'z' ? letter - 32 : letter));
    }
    add(command, at, length);
  }

  /** The index of the command's first key; 0 if it has none. */
  static int keyOf(Request request) {
    if (!(request.command() instanceof Command named)) {
      return 0;
    }
    Command called = named.resolveSubcommand(request);
    if (called.firstKey() > 0) {
      return called.firstKey() < request.argc() ? called.firstKey() : 0;
    }
    if (called.keySpecs().isEmpty()) {
      return 0;
    }
    List<KeyFinder.Key> keys = KeyFinder.find(called, request, 0);
    return keys.isEmpty() ? 0 : keys.getFirst().argument();
  }

  private void add(Field field, long value, int length) {
    add(field.name(), field.nameLength());
    add(value, length);
  }

  private void add(long address, int length) {
    if (parts == addresses.length) {
      addresses = Arrays.copyOf(addresses, 2 * parts);
      lengths = Arrays.copyOf(lengths, 2 * parts);
    }
    addresses[parts] = address;
    lengths[parts] = length;
    parts++;
  }

  @Override
  public int fields() {
    return parts / 2;
  }

  @Override
  public long address(int part) {
    return addresses[part];
  }

  @Override
  public int length(int part) {
    return lengths[part];
  }

  @Override
  public void close() {
    texts.close();
    argumentNames.close();
  }
}
