package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.value.stream.StreamFields;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamProducers;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * Implements the IDMP and IDMPAUTO options of XADD, which deduplicate entries that a producer sends
 * again.
 *
 * <p>Owned by: executor thread.
 */
final class IdempotentAdd {
  private static final int DIGEST_BYTES = 16;
  private static final byte[] IDMP = StreamArguments.word("idmp");
  private static final byte[] IDMPAUTO = StreamArguments.word("idmpauto");
  private static final CommandError TWICE =
      new CommandError("ERR syntax error, IDMP/IDMPAUTO specified multiple times");
  private static final CommandError EXPLICIT_ID =
      new CommandError("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
  private static final CommandError EMPTY_ID =
      new CommandError("ERR syntax error, IDMP requires a non-empty idempotent ID");

  private final StreamProducers producers;
  private final Scratch scratch;
  private @Nullable MessageDigest sha256;
  private int producer;
  private int idArgument;
  private long key;
  private int keyLength;

  /**
   * Creates the option handler.
   *
   * @param scratch holds the entry's digest while a command runs
   */
  IdempotentAdd(StreamProducers producers, Scratch scratch) {
    this.producers = producers;
    this.scratch = scratch;
  }

  void reset() {
    producer = 0;
  }

  boolean isGiven() {
    return producer != 0;
  }

  /**
   * Parses IDMP or IDMPAUTO at {@code at}. Returns the number of arguments consumed, or 0 for any
   * other option.
   */
  int parse(Call call, int at) {
    int left = call.argc() - at - 1;
    boolean automatic = left >= 1 && call.is(at, IDMPAUTO);
    if (!call.acceptsLaterOptions() || !(automatic || (left >= 2 && call.is(at, IDMP)))) {
      return 0;
    }
    if (isGiven()) {
      throw TWICE;
    }
    if (call.length(at + 1) == 0) {
      throw new CommandError(
          "ERR syntax error, "
              + (automatic ? "IDMPAUTO" : "IDMP")
              + " requires a non-empty producer ID");
    }
    if (!automatic && call.length(at + 2) == 0) {
      throw EMPTY_ID;
    }
    producer = at + 1;
    idArgument = automatic ? 0 : at + 2;
    return automatic ? 2 : 3;
  }

  /**
   * Rejects IDMP or IDMPAUTO with an explicit entry ID, unless the command comes from a master or
   * an AOF.
   */
  void checkExplicitId(Call call) {
    if (isGiven() && !call.client().isMasterOrInternal()) {
      throw EXPLICIT_ID;
    }
  }

  /**
   * If the new entry is a duplicate, replies with the original entry's ID and returns true.
   *
   * @param stream 0 if the key is absent
   */
  boolean replyIfDuplicate(Call call, long stream, StreamFields fields, boolean explicitId) {
    key = idArgument == 0 ? digest(fields) : call.address(idArgument);
    keyLength = idArgument == 0 ? DIGEST_BYTES : call.length(idArgument);
    long record = 0;
    if (stream != 0) {
      producers.expire(stream, call.address(producer), call.length(producer), call.nowMillis());
      record =
          producers.find(stream, call.address(producer), call.length(producer), key, keyLength);
    }
    // For a replicated XADD, trust the master's own duplicate check. A Redis master leaves the ID
    // as * if the entry was a duplicate, and fills in the ID if the entry was new.
    boolean duplicate = call.client().isMasterOrInternal() ? !explicitId : record != 0;
    if (!duplicate) {
      return false;
    }
    if (stream != 0) {
      producers.countDuplicate(stream);
    }
    if (record == 0) {
      call.reply().nullBulk();
    } else {
      call.reply().bulkId(StreamProducers.millis(record), StreamProducers.sequence(record));
    }
    return true;
  }

  /** Records the new entry's idempotent ID for deduplication, and propagates that record. */
  void added(Call call, long stream, StreamId id) {
    producers.add(stream, call.address(producer), call.length(producer), key, keyLength, id);
    ProducerEffects.recorded(call, producer, key, keyLength, id);
  }

  /**
   * Computes an entry's digest and returns its address. The digests of the field/value pairs are
   * summed, so field order does not matter.
   */
  private long digest(StreamFields fields) {
    MessageDigest digest = sha256();
    long buffer = scratch.reserve(DIGEST_BYTES);
    long low = 0;
    long high = 0;
    for (int field = 0; field < 2 * fields.fields(); field += 2) {
      Memory.putInt(buffer, fields.length(field));
      digest.update(Memory.view(buffer, Integer.BYTES));
      for (int part = field; part < field + 2; part++) {
        if (fields.length(part) > 0) {
          digest.update(Memory.view(fields.address(part), fields.length(part)));
        }
      }
      ByteBuffer pair = ByteBuffer.wrap(digest.digest());
      low += pair.getLong();
      high += pair.getLong();
    }
    Memory.putLong(buffer, low);
    Memory.putLong(buffer + Long.BYTES, high);
    return buffer;
  }

  /**
   * Returns the SHA-256 instance. It is created lazily, because loading the security providers
   * would slow server startup.
   */
  private MessageDigest sha256() {
    if (sha256 == null) {
      try {
        sha256 = MessageDigest.getInstance("SHA-256");
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException(e);
      }
    }
    return sha256;
  }
}
