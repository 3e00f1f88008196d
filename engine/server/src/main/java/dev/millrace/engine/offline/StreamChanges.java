package dev.millrace.engine.offline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.protocol.Request;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Set;
import java.util.function.ObjIntConsumer;

/**
 * Finds the keys that each command of a replication stream changes, with their databases. The
 * writes of slot migrations are left out, because they change no value.
 *
 * <p>A <i>unit</i> is a transaction, a script's writes, or a command outside these.
 *
 * <p>Owned by: one thread.
 */
public final class StreamChanges implements SegmentDecoder, AutoCloseable {
  private static final Set<String> MOVES =
      Set.of("rename", "renamenx", "move", "smove", "lmove", "rpoplpush");

  /** Receives the commands in order. */
  public interface Visitor {
    /** The command is valid only during the call. */
    void visit(Change change) throws IOException;

    /** Receives a RESTORE-ASKING, by which MIGRATE brings a key from another shard. */
    default void visitImport(Change change) throws IOException {}

    /** Called after the last command of each unit. */
    default void unitEnds(long offset) {}

    /** Whether it needs no further segment. */
    default boolean isDone() {
      return false;
    }
  }

  /** Receives the keys of a command. */
  @FunctionalInterface
  public interface KeyVisitor {
    void key(int database, long address, int length) throws IOException;
  }

  /** Finds the database of the commands before the first SELECT. */
  @FunctionalInterface
  public interface FirstDatabase {
    int find() throws IOException;
  }

  /** One command. */
  public final class Change {
    private final ObjIntConsumer<Request> addKey = (_, argument) -> add(argument);
    private Request request = new Request();
    private String name = "";
    private int[] keys = new int[8];
    private int keyCount;

    private Change() {}

    public Request request() {
      return request;
    }

    /** The name in lower case. */
    public String name() {
      return name;
    }

    public long offset() {
      return offset;
    }

    public long end() {
      return offset + request.wireLength();
    }

    /** The offset of its unit. */
    public long unit() {
      return unit;
    }

    /** The selected database. */
    public int database() throws IOException {
      if (database == StreamWrites.UNKNOWN_DATABASE) {
        database = firstDatabase.find();
      }
      return database;
    }

    /** Whether it takes data out of its first key, and puts that into its second. */
    public boolean isMove() {
      return MOVES.contains(name);
    }

    /** Whether it is a DEL or UNLINK. */
    public boolean isDeletion() {
      return name.equals("del") || name.equals("unlink");
    }

    /** Whether it changes all keys of a database: see {@link #changesAllOf}. */
    public boolean namesNoKeys() {
      return StreamKeys.changesWholeDatabases(name);
    }

    /** Whether it flushes or swaps this database. */
    public boolean changesAllOf(int number) throws IOException {
      return switch (name) {
        case "flushall" -> true;
        case "flushdb" -> database() == number;
        case "swapdb" -> number(1) == number || number(2) == number;
        default -> false;
      };
    }

    /** For a SWAPDB: the other one of its two databases. */
    public int swapPartnerOf(int number) {
      return number(1) == number ? number(2) : number(1);
    }

    /** Visits the keys that it names and writes. Any argument of an unknown command may be one. */
    public void forEachKey(KeyVisitor visitor) throws IOException {
      keyCount = 0;
      if (!(request.command() instanceof Command command)) {
        StreamKeys.forEachPossibleKey(request, addKey);
      } else if (KeyFinder.hasOneKey(command) && command.firstKey() < request.argc()) {
        add(command.firstKey());
      } else {
        KeyFinder.forEachWritten(command.resolveSubcommand(request), request, addKey);
      }
      for (int i = 0; i < keyCount; i++) {
        int number = name.equals("copy") ? databaseOfCopy() : database();
        visitor.key(number, request.address(keys[i]), request.length(keys[i]));
      }
      if (name.equals("move")) {
        visitor.key(number(2), request.address(1), request.length(1));
      }
    }

    private void add(int argument) {
      if (keyCount == keys.length) {
        keys = Arrays.copyOf(keys, 2 * keyCount);
      }
      keys[keyCount++] = argument;
    }

    private int databaseOfCopy() throws IOException {
      for (int i = request.argc() - 2; i > 2; i--) {
        if (request.text(i).equalsIgnoreCase("db")) {
          return number(i + 1);
        }
      }
      return database();
    }

    private int number(int argument) {
      return (int) Decimal.parse(request.address(argument), request.length(argument));
    }
  }

  private final StreamDecoder decoder;
  private final FirstDatabase firstDatabase;
  private final Visitor visitor;
  private final Change change = new Change();
  private long offset;
  private long unit;
  private int database = StreamWrites.UNKNOWN_DATABASE;
  private Place place = Place.OUTSIDE;

  private enum Place {
    OUTSIDE,
    IN_TRANSACTION,
    IN_MIGRATION
  }

  /**
   * Creates a decoder.
   *
   * @param start the offset of the first input byte, which must begin a unit
   */
  public StreamChanges(
      CommandTable commands, long start, FirstDatabase firstDatabase, Visitor visitor) {
    this.decoder = new StreamDecoder(commands);
    this.offset = start;
    this.unit = start;
    this.firstDatabase = firstDatabase;
    this.visitor = visitor;
  }

  @Override
  public long offset() {
    return offset;
  }

  @Override
  public void decodeInPlace(MemorySegment bytes) throws IOException {
    long _ = decoder.decodeInPlace(bytes, this::command);
  }

  @Override
  public boolean isDone() {
    return visitor.isDone();
  }

  private void command(Request request) throws IOException {
    change.request = request;
    change.name = StreamKeys.nameOf(request);
    switch (change.name) {
      case "select" -> database = change.number(1);
      case "multi" -> place = Place.IN_TRANSACTION;
      case "exec" -> place = Place.OUTSIDE;
      case "ping" -> {
        if (place == Place.IN_TRANSACTION && MigrationLabel.of(request) != null) {
          place = Place.IN_MIGRATION;
        }
      }
      case "restore-asking" -> visitor.visitImport(change);
      default -> {
        if (place != Place.IN_MIGRATION && !CopyMarks.areChangedBy(request)) {
          visitor.visit(change);
        }
      }
    }
    offset += request.wireLength();
    if (place == Place.OUTSIDE) {
      unit = offset;
      visitor.unitEnds(offset);
    }
  }

  @Override
  public void close() {
    decoder.close();
  }
}
