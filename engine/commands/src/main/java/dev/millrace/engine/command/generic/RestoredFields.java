package dev.millrace.engine.command.generic;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.RdbFormat;
import dev.millrace.engine.value.hash.FieldVisitor;
import dev.millrace.engine.value.hash.HashType;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * Splits a restored hash with expiring fields into a plain payload and HPEXPIREAT commands, because
 * Redis and Valkey cannot read each other's payloads of such a hash. Stateless.
 */
final class RestoredFields {
  private static final byte[] HPEXPIREAT = "HPEXPIREAT".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] FIELDS = "FIELDS".getBytes(StandardCharsets.US_ASCII);

  private RestoredFields() {}

  /** Encodes the hash without its expiries. Returns false if the payload would be too large. */
  static boolean encodePlain(Call call, long entry, DumpPayload payload, boolean compress) {
    return payload.encode(
        to -> {
          to.type(RdbFormat.TYPE_HASH);
          to.length(hashes(call).length(entry));
          forEachStored(
              call,
              entry,
              (field, value) -> {
                to.string(field.address(), field.length());
                to.string(value.address(), value.length());
              });
        },
        compress);
  }

  static void propagateExpiries(Call call, long entry) {
    forEachStored(
        call,
        entry,
        (field, _) -> {
          long at = hashes(call).expireAt(entry, field.address(), field.length());
          if (at != HashType.NO_EXPIRY) {
            call.effect(6)
                .argument(HPEXPIREAT)
                .argument(call.address(1), call.length(1))
                .argument(at)
                .argument(FIELDS)
                .argument(1)
                .argument(field.address(), field.length());
          }
        });
  }

  /** Includes the fields that have expired, because their deletion is propagated later. */
  private static void forEachStored(Call call, long entry, FieldVisitor visitor) {
    ExpiryMode mode = call.keyspace().expiryMode();
    call.keyspace().expiryMode(ExpiryMode.IGNORE);
    try {
      hashes(call).forEach(entry, visitor);
    } finally {
      call.keyspace().expiryMode(mode);
    }
  }

  private static HashType hashes(Call call) {
    return (HashType) Objects.requireNonNull(call.keyspace().valueType(Entry.HASH));
  }
}
