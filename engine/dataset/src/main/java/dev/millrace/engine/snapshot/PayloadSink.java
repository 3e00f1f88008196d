package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.ValueSink;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a value directly into an in-memory DUMP payload. If the output exceeds 2 GiB, the rest of
 * the value is dropped and the failure is deferred until {@link #rethrow}.
 *
 * <p>Owned by: executor thread.
 */
final class PayloadSink implements ValueSink {
  /**
   * Marks the start of Millrace-specific metadata after the value in a DUMP payload. The bytes
   * spell "millrace" in ASCII.
   */
  static final long ANNOTATION_MARK = 0x656361726c6c696dL;

  private final RdbOutput out;
  private final StringEncoder strings;
  private @Nullable IOException failure;

  PayloadSink(RdbOutput out, StringEncoder strings) {
    this.out = out;
    this.strings = strings;
  }

  /** If an earlier write to this sink failed, throws that exception and resets the error state. */
  void rethrow() throws IOException {
    IOException thrown = failure;
    failure = null;
    if (thrown != null) {
      throw thrown;
    }
  }

  @Override
  public void type(int rdbType) {
    try {
      if (failure == null) {
        out.putByte(rdbType);
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  @Override
  public void length(long value) {
    try {
      if (failure == null) {
        out.putLength(value);
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  @Override
  public void string(long address, long bytes) {
    try {
      if (failure == null) {
        strings.put(address, bytes);
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  @Override
  public void integer(long value) {
    try {
      if (failure == null) {
        strings.integer(value);
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  @Override
  public void eightBytes(long bits) {
    try {
      if (failure == null) {
        out.putLong(bits);
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  @Override
  public void annotation(long address, long bytes) {
    eightBytes(ANNOTATION_MARK);
    string(address, bytes);
  }

  @Override
  public void raw(long address, long bytes) {
    try {
      if (failure == null) {
        out.putBytes(address, bytes);
      }
    } catch (IOException e) {
      failure = e;
    }
  }
}
