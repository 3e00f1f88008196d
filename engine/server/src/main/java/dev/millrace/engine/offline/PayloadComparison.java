package dev.millrace.engine.offline;

import dev.millrace.engine.admin.debug.ContentDigest;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.LazyFree;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.StoredTypes;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueLoader;
import dev.millrace.engine.value.stream.StreamType;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether two payloads of DUMP hold the same value. Their bytes cannot, because those depend
 * on the server's release, its encodings, its compression and the order of its hash tables.
 *
 * <p>Owned by: one thread.
 */
public final class PayloadComparison implements AutoCloseable {
  /** The RDB version and the checksum. */
  private static final int FOOTER_BYTES = 10;

  private final PastDataset scratch =
      new PastDataset(new Config(), Plugins.load(), EvictionPolicy.NOEVICTION);
  private final Dataset dataset = scratch.dataset();
  private final StoredTypes types = new StoredTypes(dataset.keyspace);
  private final ContentDigest digests = new ContentDigest();
  private Region copy = new Region(64 << 10);

  /** A string itself, or the digest of a collection. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared by equals.
  private record Content(boolean isString, byte[] bytes) {}

  public PayloadComparison() {
    dataset.keyspace.expiryMode(ExpiryMode.IGNORE);
  }

  /** A value that Millrace cannot load equals only the same bytes. */
  public boolean areEqual(byte[] one, byte[] other) throws IOException {
    if (Arrays.equals(one, 0, valueEnd(one), other, 0, valueEnd(other))) {
      return true;
    }
    Content first = contentOf(one);
    Content second = contentOf(other);
    return first != null
        && second != null
        && first.isString == second.isString
        && Arrays.equals(first.bytes, second.bytes);
  }

  private static int valueEnd(byte[] payload) {
    return Math.max(0, payload.length - FOOTER_BYTES);
  }

  private @Nullable Content contentOf(byte[] bytes) throws IOException {
    if (copy.bytes() < bytes.length) {
      copy = copy.exchange(bytes.length);
    }
    Memory.put(copy.address(), bytes, 0, bytes.length);
    DumpPayload payload = dataset.payload;
    try {
      if (payload.decode(copy.address(), bytes.length) != DumpPayload.Verdict.SOUND) {
        return null;
      }
      if (payload.isString()) {
        return new Content(
            true,
            payload.isInteger()
                ? Decimal.bytes(payload.integer())
                : Memory.bytes(payload.valueAddress(), Math.toIntExact(payload.valueLength())));
      }
      return collectionOf(payload);
    } catch (ValueFormatException unsupported) {
      return null;
    } finally {
      payload.done();
    }
  }

  private @Nullable Content collectionOf(DumpPayload payload) throws IOException {
    ValueLoader loader = types.loaderFor(payload.type());
    Database database = dataset.keyspace.database(0);
    // The key has the empty name.
    long hash = dataset.keyspace.hash(copy.address(), 0);
    long entry =
        loader == null
            ? 0
            : loader.load(
                payload.type(),
                payload.source(),
                database,
                copy.address(),
                0,
                hash,
                Database.NO_EXPIRY);
    if (entry == 0) {
      return null;
    }
    try {
      if (Entry.type(entry) == Entry.STREAM) {
        dataset.types.streams().recount(StreamType.of(entry));
      }
      return new Content(false, digests.of(entry, types, payload));
    } finally {
      database.delete(entry, hash);
      LazyFree garbage = dataset.keyspace.lazyFree();
      while (!garbage.isIdle()) {
        garbage.slice(Long.MAX_VALUE);
      }
    }
  }

  @Override
  public void close() {
    copy.close();
    scratch.close();
  }
}
