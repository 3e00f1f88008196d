package dev.millrace.engine.value.hash;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import java.util.Objects;
import java.util.stream.LongStream;

/** Lets a simulation see the fields of a hash that commands hide because they have expired. */
public final class FieldInsight {

  private FieldInsight() {}

  /** The expiry times of all stored fields that have one. The hash must be a table. */
  public static long[] expiryTimes(Keyspace keyspace, long entry) {
    HashType hashes = (HashType) Objects.requireNonNull(keyspace.valueType(Entry.HASH));
    LongStream.Builder times = LongStream.builder();
    hashes.forEachItem(entry, item -> times.add(FieldItem.expireAt(item)));
    return times.build().filter(at -> at != FieldItem.NO_EXPIRY).toArray();
  }
}
