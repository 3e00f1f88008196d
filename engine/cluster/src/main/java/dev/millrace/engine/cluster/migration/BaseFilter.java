package dev.millrace.engine.cluster.migration;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.rewrite.CommandWriter;
import dev.millrace.engine.rewrite.Transit;
import dev.millrace.engine.rewrite.ValueParts;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.RdbVisitor;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.BitSet;

/**
 * Converts the keys of selected slots in a master's RDB to commands: RESTORE for a small value, and
 * {@link ValueParts several commands} for a large one. Other keys are skipped without decoding.
 *
 * <p>Owned by: the thread that reads from the migration source.
 */
final class BaseFilter implements RdbVisitor, AutoCloseable {
  /**
   * The maximum number of elements for a single RESTORE. A larger collection is split across
   * several commands.
   */
  private static final int RESTORE_ELEMENTS_MAX = CommandWriter.ARGUMENTS / 2;

  private static final byte[] FUNCTION = ascii("FUNCTION");
  private static final byte[] LOAD = ascii("LOAD");
  private static final byte[] RESTORE = ascii("RESTORE");
  private static final byte[] REPLACE = ascii("REPLACE");
  private static final byte[] ABSTTL = ascii("ABSTTL");
  private static final byte[] IDLETIME = ascii("IDLETIME");
  private static final byte[] FREQ = ascii("FREQ");
  private static final byte[] PEXPIREAT = ascii("PEXPIREAT");

  private final BitSet slots;
  private final CommandWriter out;
  private final Transit transit;
  private final ValueParts parts;
  private final DumpPayload payload = new DumpPayload();
  private boolean wanted;
  private long keys;

  /**
   * Creates a filter for the given slots.
   *
   * @param encodings this node's encoding limits
   */
  BaseFilter(BitSet slots, CommandWriter out, EncodingLimits encodings) {
    this.slots = slots;
    this.out = out;
    this.transit = new Transit(encodings);
    this.parts = new ValueParts(out, transit.types());
  }

  /** The number of keys copied. */
  long keys() {
    return keys;
  }

  @Override
  public void functionLibrary(long address, long bytes) {
    out.word(FUNCTION).word(LOAD).word(REPLACE).bytes(address, Math.toIntExact(bytes)).end();
  }

  @Override
  public boolean wants(RdbEntry entry) {
    wanted = slots.get(SlotHashing.slot(entry.keyAddress(), entry.keyLength()));
    return wanted;
  }

  @Override
  public void integer(RdbEntry key, long value) {
    payload.encodeInteger(value);
    restore(key);
  }

  @Override
  public void string(RdbEntry key, long address, long bytes) {
    if (bytes <= CommandWriter.BYTES) {
      payload.encodeString(address, bytes, false);
      restore(key);
      return;
    }
    parts.string(key.keyAddress(), key.keyLength(), address, bytes);
    expire(key);
  }

  @Override
  public void value(RdbEntry key, int rdbType, ValueSource from) throws IOException {
    long entry = transit.load(key, rdbType, from);
    if (entry == 0) {
      return;
    }
    if (wanted) {
      write(key, entry);
    }
    transit.drop(entry);
  }

  private void write(RdbEntry key, long entry) {
    boolean small =
        parts.elements(entry) <= RESTORE_ELEMENTS_MAX
            && payload.encode(entry, transit.stored(), false)
            && payload.length() <= CommandWriter.BYTES;
    if (small || !parts.isSplittable(entry)) {
      restore(key);
    } else {
      parts.write(entry);
      expire(key);
    }
  }

  private void restore(RdbEntry key) {
    out.word(RESTORE).bytes(key.keyAddress(), key.keyLength());
    out.number(key.expireAtMillis() == RdbEntry.NONE ? 0 : Math.max(1, key.expireAtMillis()));
    out.bytes(payload.address(), payload.length()).word(REPLACE).word(ABSTTL);
    if (key.idleSeconds() != RdbEntry.NONE) {
      out.word(IDLETIME).number(key.idleSeconds());
    } else if (key.frequency() != RdbEntry.NONE) {
      out.word(FREQ).number(key.frequency());
    }
    out.end();
    keys++;
  }

  private void expire(RdbEntry key) {
    if (key.expireAtMillis() != RdbEntry.NONE) {
      out.word(PEXPIREAT).bytes(key.keyAddress(), key.keyLength());
      out.number(key.expireAtMillis()).end();
    }
    keys++;
  }

  @Override
  public void close() {
    payload.close();
    transit.close();
  }
}
