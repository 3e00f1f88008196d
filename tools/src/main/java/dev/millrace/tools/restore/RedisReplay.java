package dev.millrace.tools.restore;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.tools.aof.StreamCursor;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Copies a replication stream into an AOF file of a stock server. Unknown commands pass unchanged.
 *
 * <p>While Redis loads an AOF, it treats a hash field as missing once the field's expiry has passed
 * by its own clock. HPERSIST then loses the field, so a command that postpones the expiry is put
 * before it. HSETEX loses its condition FXX, which held on the master. HINCRBY needs {@link
 * RedisCounters}.
 *
 * <p>Owned by: one thread.
 */
final class RedisReplay {
  /** In the year 2255, and below every server's limit. */
  private static final String DISTANT_MILLIS = "9000000000000";

  private static final List<String> BEFORE_REDIS_7 =
      List.of("expire", "pexpire", "setex", "psetex", "eval", "evalsha");

  private static final int PIECE_BYTES = 8 << 20;

  private final WritableByteChannel file;
  private final boolean mayBeFromRedis6;
  private final RedisCounters counters = new RedisCounters();
  private int highestDatabase;
  private boolean needsCluster;

  /**
   * Begins the file with a SELECT, because a stock server begins each file in database 0.
   *
   * @param mayBeFromRedis6 whether the base leaves the version of the stream's master open
   */
  RedisReplay(WritableByteChannel file, int database, boolean mayBeFromRedis6) throws IOException {
    this.file = file;
    this.mayBeFromRedis6 = mayBeFromRedis6;
    highestDatabase = database;
    write(List.of("SELECT", Integer.toString(database)));
  }

  /** Appends whole commands. */
  void append(MemorySegment commands) throws IOException {
    StreamCursor command = new StreamCursor(commands);
    long copied = 0;
    while (command.next()) {
      if (mayBeFromRedis6 && mayStartTtl(command)) {
        throw new IOException(
            "the stream has %s from a Redis before 7.0, whose relative TTLs Redis would start again: restore without --for-redis"
                .formatted(command.text(0)));
      }
      observe(command);
      if (command.isNamed("hpersist") && command.count() > 2) {
        write(commands.asSlice(copied, command.start() - copied));
        copied = command.start();
        write(postponement(command));
      } else if (command.isNamed("hsetex") && indexOfFxx(command) > 0) {
        write(commands.asSlice(copied, command.start() - copied));
        copied = command.end();
        List<String> words = new ArrayList<>(words(command, 0).toList());
        words.remove(indexOfFxx(command));
        write(words);
      } else if (command.isClusterMessage()) {
        // It names other nodes, and fails during a load.
        write(commands.asSlice(copied, command.start() - copied));
        copied = command.end();
      }
    }
    write(commands.asSlice(copied));
  }

  private static Stream<String> words(StreamCursor command, int first) {
    return IntStream.range(first, command.count()).mapToObj(command::text);
  }

  /** Redis 7.0 and later replicate times instead of TTLs, and a script's writes instead of it. */
  private static boolean mayStartTtl(StreamCursor command) {
    if (command.isNamed("set")) {
      return words(command, 3).anyMatch(word -> word.matches("(?i)EX|PX"));
    }
    if (command.isNamed("restore") || command.isNamed("restore-asking")) {
      return command.count() > 2
          && !command.text(2).equals("0")
          && words(command, 4).noneMatch("ABSTTL"::equalsIgnoreCase);
    }
    return BEFORE_REDIS_7.stream().anyMatch(command::isNamed);
  }

  /** Returns 0 if the options of this HSETEX lack FXX. */
  private static int indexOfFxx(StreamCursor hsetex) {
    for (int i = 2; i < hsetex.count() && !hsetex.text(i).equalsIgnoreCase("FIELDS"); i++) {
      if (hsetex.text(i).equalsIgnoreCase("FXX")) {
        return i;
      }
    }
    return 0;
  }

  private static List<String> postponement(StreamCursor hpersist) {
    return Stream.concat(
            Stream.of("HPEXPIREAT", hpersist.text(1), DISTANT_MILLIS, "XX"), words(hpersist, 2))
        .toList();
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
    }
    counters.observe(command);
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

  RedisCounters counters() {
    return counters;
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
