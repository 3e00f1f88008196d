package dev.millrace.engine.admin.debug;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.StoredTypes;
import java.io.IOException;

/**
 * Digests all that a collection holds, whatever its encoding and the order of its hash table.
 * Unlike DEBUG DIGEST, that includes the expiry times of fields, and consumer groups.
 *
 * <p>Owned by: one thread.
 */
public final class ContentDigest {
  private final Sha1Mix sha1 = new Sha1Mix();
  private final ValueDigest values = new ValueDigest(sha1);

  /**
   * Digests a value that is not a string.
   *
   * @param buffer is overwritten
   */
  public byte[] of(long entry, StoredTypes types, DumpPayload buffer) throws IOException {
    if (!buffer.encodeUnlinked(entry, types, false)) {
      throw new IOException("a value is too large to compare: the limit is 2 GiB");
    }
    buffer.decode(buffer.address(), buffer.length());
    byte[] digest = new byte[Sha1Mix.BYTES];
    sha1.mix(digest, DatasetDigest.number(Entry.type(entry)));
    values.value(digest, buffer.type(), buffer.source());
    sha1.mix(digest, values.extraDigest());
    return digest;
  }
}
