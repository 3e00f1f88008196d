package dev.millrace.engine.admin.debug;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.StoredTypes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Computes DEBUG DIGEST, a 20-byte hash of the dataset. The result matches Redis's and does not
 * depend on key order.
 *
 * <p>Each key gets its own digest, which covers its name, type (4 bytes, big-endian) and value, in
 * that order. A key with a TTL also adds the text {@code !!expire!!}.
 *
 * <p>Each non-empty database is added to the result in two steps. First its index is hashed in, and
 * then the digests of its keys are XORed in.
 *
 * <p>Owned by: executor thread.
 */
final class DatasetDigest {
  static final byte[] EXPIRE = "!!expire!!".getBytes(StandardCharsets.US_ASCII);

  private final DumpPayload payload;
  private final Sha1Mix sha1 = new Sha1Mix();
  private final ValueDigest values;

  /**
   * @param payload buffer into which collections are serialized for hashing
   */
  DatasetDigest(DumpPayload payload, DigestDialect dialect) {
    this.values = new ValueDigest(sha1, dialect);
    this.payload = payload;
  }

  /**
   * Returns the digest of the whole dataset as 40 hex digits. Expired keys are included until they
   * are deleted, so that a replica's digest matches its master's. The running time grows with the
   * dataset.
   */
  String of(Keyspace keyspace) {
    ExpiryMode before = keyspace.expiryMode();
    keyspace.expiryMode(ExpiryMode.IGNORE);
    try {
      return ofAll(keyspace);
    } finally {
      keyspace.expiryMode(before);
    }
  }

  private String ofAll(Keyspace keyspace) {
    StoredTypes types = new StoredTypes(keyspace);
    byte[] all = new byte[Sha1Mix.BYTES];
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(i);
      if (database.size() == 0) {
        continue;
      }
      sha1.mix(all, number(i));
      // Nothing changes or expires during the scan, so each entry is visited exactly once.
      long cursor = 0;
      do {
        cursor =
            database
                .iteration()
                .scan(
                    cursor,
                    entry -> {
                      byte[] one = new byte[Sha1Mix.BYTES];
                      sha1.mix(one, Entry.keyAddress(entry), Entry.keyLength(entry));
                      value(one, entry, types);
                      sha1.xor(all, one);
                    });
      } while (cursor != 0);
    }
    return HexFormat.of().formatHex(all);
  }

  /** Digest of one key's value, or zeros when {@code entry} is 0. */
  String ofValue(long entry, Keyspace keyspace) {
    byte[] one = new byte[Sha1Mix.BYTES];
    if (entry != 0) {
      value(one, entry, new StoredTypes(keyspace));
    }
    return HexFormat.of().formatHex(one);
  }

  private void value(byte[] digest, long entry, StoredTypes types) {
    sha1.mix(
        digest, number(Entry.isModuleValue(entry) ? ValueDigest.MODULE_OBJECT : Entry.type(entry)));
    if (Entry.type(entry) == Entry.STRING && Entry.isInt(entry)) {
      sha1.mix(digest, Entry.string(entry));
    } else if (Entry.type(entry) == Entry.STRING) {
      sha1.mix(digest, Entry.valueAddress(entry), Entry.valueLength(entry));
    } else {
      collection(digest, entry, types);
    }
    if (Entry.hasExpiry(entry)) {
      sha1.xor(digest, EXPIRE);
    }
  }

  private void collection(byte[] digest, long entry, StoredTypes types) {
    if (!payload.encode(entry, types, false)) {
      throw new CommandError("ERR a value above 2 GiB is too large for DEBUG. Use MILLRACE DIGEST");
    }
    payload.decode(payload.address(), payload.length());
    try {
      values.value(digest, payload.type(), payload.source());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot decode a value that was just serialized", e);
    } finally {
      payload.done();
    }
  }

  static byte[] number(int value) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
  }
}
