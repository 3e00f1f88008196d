package dev.millrace.tools.aof;

import dev.millrace.engine.client.RequestWriter;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies a replication stream into an AOF file of a stock server. Unknown commands pass unchanged.
 *
 * <p>While Redis loads an AOF, it treats a hash field as missing once the field's expiry has passed
 * by its own clock. HPERSIST then loses the field, so a command that postpones the expiry is put
 * before it. HINCRBY then counts from 0, which cannot be repaired without the dataset.
 *
 * <p>Owned by: one thread.
 */
final class RedisReplay {
  /** In the year 2255, and below every server's limit. */
  private static final String DISTANT_MILLIS = "9000000000000";

  private static final int KEY_HASHES = 1 << 27;
  private static final int PIECE_BYTES = 8 << 20;

  private final WritableByteChannel file;
  private final BitSet incrementedKeys = new BitSet();
  private @Nullable String doubtfulCounter;
  private int highestDatabase;
  private boolean needsCluster;

  /** Begins the file with a SELECT, because a stock server begins each file in database 0. */
  RedisReplay(WritableByteChannel file, int database) throws IOException {
    this.file = file;
    highestDatabase = database;
    write(List.of("SELECT", Integer.toString(database)));
  }

  /** Appends whole commands. */
  void append(MemorySegment commands) throws IOException {
    StreamCursor command = new StreamCursor(commands);
    long copied = 0;
    while (command.next()) {
      observe(command);
      if (command.isNamed("hpersist") && command.count() > 2) {
        write(commands.asSlice(copied, command.start() - copied));
        copied = command.start();
        write(postponement(command));
      } else if (Resharding.isProgressReport(command)) {
        // It names other nodes, and fails during a load.
        write(commands.asSlice(copied, command.start() - copied));
        copied = command.end();
      }
    }
    write(commands.asSlice(copied));
  }

  private static List<String> postponement(StreamCursor hpersist) {
    List<String> words =
        new ArrayList<>(List.of("HPEXPIREAT", hpersist.text(1), DISTANT_MILLIS, "XX"));
    for (int i = 2; i < hpersist.count(); i++) {
      words.add(hpersist.text(i));
    }
    return words;
  }

  private void observe(StreamCursor command) {
    if (command.count() < 2) {
      return;
    }
    if (command.isNamed("select") || command.isNamed("swapdb")) {
      databasesFrom(command, 1);
    } else if (command.isNamed("move")) {
      databasesFrom(command, 2);
    } else if (command.isNamed("copy")) {
      databasesFrom(command, 3);
    } else if (command.isNamed("trimslots")
        || command.isNamed("sflush")
        || command.isNamed("cluster")) {
      needsCluster = true;
    } else if (command.isNamed("hincrby")) {
      incrementedKeys.set(keyHash(command));
    } else if ((command.isNamed("hpexpireat") || command.isNamed("hpersist"))
        && incrementedKeys.get(keyHash(command))) {
      doubtfulCounter = command.text(1);
    }
  }

  private static int keyHash(StreamCursor command) {
    return Math.floorMod(command.text(1).hashCode(), KEY_HASHES);
  }

  private void databasesFrom(StreamCursor command, int first) {
    for (int i = first; i < command.count(); i++) {
      String word = command.text(i);
      if (Character.isDigit(word.isEmpty() ? ' ' : word.charAt(0))) {
        highestDatabase = Math.max(highestDatabase, Integer.parseInt(word));
      }
    }
  }

  /** The highest database that a command has named. Redis ignores one that it lacks, silently. */
  int highestDatabase() {
    return highestDatabase;
  }

  /** Whether a command works only in cluster mode, as those that delete whole slots do. */
  boolean needsCluster() {
    return needsCluster;
  }

  /** A hash whose fields' expiries were changed after an HINCRBY, or null if there is none. */
  byte @Nullable [] doubtfulCounter() {
    return doubtfulCounter == null ? null : doubtfulCounter.getBytes(StandardCharsets.ISO_8859_1);
  }

  private void write(List<String> command) throws IOException {
    write(MemorySegment.ofArray(RequestWriter.encode(StandardCharsets.ISO_8859_1, command)));
  }

  private void write(MemorySegment bytes) throws IOException {
    for (long at = 0; at < bytes.byteSize(); at += PIECE_BYTES) {
      ByteBuffer piece =
          bytes.asSlice(at, Math.min(PIECE_BYTES, bytes.byteSize() - at)).asByteBuffer();
      while (piece.hasRemaining()) {
        file.write(piece);
      }
    }
  }
}
