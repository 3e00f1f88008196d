package dev.millrace.engine.json.document;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.text.Cbor;
import dev.millrace.engine.json.text.JsonParser;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * JSON documents as a value type. In an RDB a document is RedisJSON's {@code ReJSON-RL}: written as
 * text (version 3), and read as text or CBOR (versions 2 to 4).
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class JsonType implements ModuleType {
  private static final String NAME = "ReJSON-RL";
  private static final int TEXT_WITH_INDEX_VERSION = 2;
  private static final int TEXT_VERSION = 3;
  private static final int CBOR_VERSION = 4;
  private static final long ID = ModuleRdb.id(NAME, TEXT_VERSION);

  private static final int INLINE_MAX = PieceWriter.BYTES_MAX;

  /** A document that shrinks to this size is stored inline in its keyspace entry again. */
  private static final int INLINE_AGAIN = INLINE_MAX / 2;

  private final int entryType;
  private final SlabAllocator memory;
  private final PieceWalks walks = new PieceWalks();
  private final PieceWriter writer;
  private final Document document = new Document(new Budget());
  private final Numbers numbers = new Numbers();
  private final Text text = new Text();
  private final JsonParser parser = new JsonParser(numbers, text);

  // A separate reader and buffer for saving documents. A running snapshot may have to save a
  // document in the middle of a write command, while that command is using the main buffer.
  private final Document saved = new Document(new Budget());
  private final Text savedText = new Text();

  private final List<Runnable> onClose = new ArrayList<>();

  public JsonType(int entryType, SlabAllocator memory) {
    this.entryType = entryType;
    this.memory = memory;
    this.writer = new PieceWriter(memory, walks);
  }

  public boolean isDocument(long entry) {
    return Entry.type(entry) == entryType;
  }

  /** Stores canonical JSON text under a key, replacing any previous value. Returns the entry. */
  public long put(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long address,
      int length,
      long expireAt) {
    if (length <= INLINE_MAX) {
      long entry = database.put(keyAddress, keyLength, hash, entryType, 0, false, length, expireAt);
      Memory.copy(address, Entry.inlineAddress(entry), length);
      return entry;
    }
    long directory = writer.create(address, length);
    long entry =
        database.put(keyAddress, keyLength, hash, entryType, 0, true, Long.BYTES, expireAt);
    Memory.putLong(Entry.inlineAddress(entry), directory);
    return entry;
  }

  /**
   * Returns the length that a document would have after the edits.
   *
   * @throws CommandError if it would exceed the maximum document size
   */
  public int lengthAfter(long entry, Edits edits) {
    document.open(entry);
    return edits.resolve(document);
  }

  /** Applies edits to a document; returns its entry, which may have moved. */
  public long edit(Database database, long entry, long hash, Edits edits) {
    if (lengthAfter(entry, edits) > INLINE_AGAIN && Entry.isExternal(entry)) {
      database.aboutToChange(hash);
      Memory.putLong(Entry.inlineAddress(entry), writer.edit(Pieces.of(entry), edits));
      return entry;
    }
    try {
      int done = 0;
      for (int i = 0; i < edits.count(); i++) {
        document.copy(done, edits.from(i), text);
        edits.copyText(i, text);
        done = edits.to(i);
      }
      document.copy(done, document.length(), text);
      return replace(database, entry, hash);
    } finally {
      text.clear();
    }
  }

  /** Replaces a document's content with {@link #text}. The key keeps its TTL and access time. */
  private long replace(Database database, long entry, long hash) {
    boolean isLarge = text.length() > INLINE_MAX;
    long directory = isLarge ? writer.create(text.address(), text.length()) : 0;
    database.aboutToChange(hash);
    long old = 0;
    if (Entry.isExternal(entry)) {
      old = database.createDetached(entryType, 0, Long.BYTES);
      Memory.putLong(Entry.inlineAddress(old), Pieces.of(entry));
    }
    database.encode(entry, hash, 0, isLarge);
    long moved = database.resizeInline(entry, hash, isLarge ? Long.BYTES : text.length());
    if (isLarge) {
      Memory.putLong(Entry.inlineAddress(moved), directory);
    } else {
      Memory.copy(text.address(), Entry.inlineAddress(moved), text.length());
    }
    if (old != 0) {
      database.release(old);
    }
    return moved;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String encodingName(long entry) {
    return "raw";
  }

  @Override
  public long externalBytes(long entry) {
    return memory.accountedBytesOf(Pieces.of(entry)) + Pieces.pieceMemory(Pieces.of(entry));
  }

  @Override
  public long freeEffort(long entry) {
    return Pieces.count(Pieces.of(entry)) + 1L;
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    long directory = Pieces.of(entry);
    int count = Pieces.count(directory);
    for (int i = 0; i < effort && count > 0; i++) {
      long block = Piece.address(Pieces.row(directory, --count));
      Pieces.account(directory, 0, -memory.accountedBytesOf(block));
      memory.free(block);
    }
    Pieces.count(directory, count);
    if (count == 0) {
      memory.free(directory);
    }
    return count > 0;
  }

  @Override
  public boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    long directory = Pieces.of(entry);
    long index = cursor.position();
    if (index >= Pieces.count(directory)) {
      mover.compactAt(Entry.inlineAddress(entry));
      walks.moved(directory, Pieces.of(entry));
      return false;
    }
    mover.compactAt(Pieces.row(directory, (int) index));
    cursor.advance(index + 1);
    return true;
  }

  @Override
  public void duplicate(long from, long to) {
    try {
      gather(from);
      Memory.putLong(
          Entry.inlineAddress(to), writer.create(savedText.address(), savedText.length()));
    } finally {
      savedText.clear();
    }
  }

  private void gather(long entry) {
    saved.open(entry);
    saved.copy(0, savedText);
  }

  @Override
  public void save(long entry, ValueSink to) {
    try {
      gather(entry);
      ModuleRdb.begin(to, ID);
      ModuleRdb.beginString(to);
      to.string(savedText.address(), savedText.length());
      ModuleRdb.end(to);
    } finally {
      savedText.clear();
    }
  }

  @Override
  public boolean isSavedInSlices(long entry, long bytesMax) {
    return externalBytes(entry) > bytesMax;
  }

  @Override
  public Walk startSaving(long entry, SliceSink to) {
    ModuleRdb.begin(to, ID);
    ModuleRdb.beginString(to);
    Walk walk = walks.start(Pieces.of(entry), to);
    ModuleRdb.end(to);
    return walk;
  }

  @Override
  public boolean isBeingSaved(long entry) {
    return walks.isWalked(Pieces.of(entry));
  }

  @Override
  public boolean readsVersion(int version) {
    return version >= TEXT_WITH_INDEX_VERSION && version <= CBOR_VERSION;
  }

  @Override
  public boolean writeReadable(long entry, ReadableForm to) {
    try {
      gather(entry);
      to.command("JSON.SET", "$", savedText.address(), savedText.length());
      return true;
    } finally {
      savedText.clear();
    }
  }

  @Override
  public long load(
      int version,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException {
    try {
      read(version, from);
      Staging.open(text.address(), text.length());
      return put(
          database, keyAddress, keyLength, hash, text.address(), text.length(), expireAtMillis);
    } catch (CommandError invalid) {
      throw ValueFormatException.skippableType(
          "an invalid JSON document (" + invalid.reply() + ")", NAME);
    } finally {
      Staging.close(text.address(), text.length());
      text.clear();
    }
  }

  private void read(int version, ValueSource from) throws IOException {
    ModuleRdb.readString(from);
    if (version == CBOR_VERSION) {
      try (Text decoded = new Text()) {
        Cbor.decode(from.address(), from.bytes(), numbers, decoded);
        parser.parse(decoded.address(), decoded.length());
      } catch (ValueFormatException invalid) {
        throw ValueFormatException.skippableType(String.valueOf(invalid.getMessage()), NAME);
      }
    } else {
      parser.parse(from.address(), from.bytes());
    }
    if (version == TEXT_WITH_INDEX_VERSION && ModuleRdb.readUnsigned(from) != 0) {
      // Skip the key and name of a search index. No RedisJSON release used these fields.
      ModuleRdb.readString(from);
      ModuleRdb.readString(from);
    }
    ModuleRdb.readEnd(from);
  }

  /** Runs {@code action} when the keyspace is closed. */
  public void onClose(Runnable action) {
    onClose.add(action);
  }

  @Override
  public void close() {
    onClose.forEach(Runnable::run);
    writer.close();
    parser.close();
    text.close();
    savedText.close();
  }
}
