package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.MemoryRefusedError;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The payload of FUNCTION DUMP and FUNCTION RESTORE: RDB-encoded library sources, the RDB version
 * and a checksum.
 *
 * <pre>
 * { 245 (1 byte)  source (a string) }  version (2 bytes, little-endian)  crc64 (8 bytes)
 * </pre>
 *
 * <p>Stateless and thread-safe.
 */
public final class FunctionsPayload {
  private static final int BUFFER_BYTES = 16 << 10;

  private FunctionsPayload() {}

  /** Thrown for an invalid payload. The message is the error reply without its prefix. */
  public static final class BadPayloadException extends Exception {
    private static final long serialVersionUID = 1L;

    BadPayloadException(String message) {
      super(message);
    }

    /** The text of the error reply. */
    public String text() {
      String text = getMessage();
      return text == null ? "" : text;
    }
  }

  /** Receives a payload that is valid only during the call. */
  @FunctionalInterface
  public interface PayloadConsumer {
    void accept(long address, long bytes);
  }

  /** Encodes libraries off-heap, because the payload may be too large for the Java heap. */
  public static void encode(
      Collection<byte[]> sources, boolean compress, PayloadConsumer consumer) {
    try (RdbOutput out = new RdbOutput(null, BUFFER_BYTES, true);
        StringEncoder strings = new StringEncoder(out, compress)) {
      for (byte[] source : sources) {
        out.putByte(RdbFormat.OPCODE_FUNCTION);
        try (Region copy = new Region(Math.max(1, source.length))) {
          Memory.put(copy.address(), source, 0, source.length);
          strings.put(copy.address(), source.length);
        }
      }
      PayloadFooter.write(out);
      consumer.accept(out.address(), out.bytes());
    } catch (IOException e) {
      throw new IllegalStateException("memory is no channel", e);
    }
  }

  /**
   * Decodes the library sources in a payload.
   *
   * @throws BadPayloadException if it is corrupt or contains other data
   * @throws MemoryRefusedError if the sources are too large for the heap
   */
  public static List<byte[]> decode(long address, long bytes, boolean mayLackChecksum)
      throws BadPayloadException {
    if (!PayloadFooter.isValid(address, bytes, mayLackChecksum)) {
      throw new BadPayloadException("DUMP payload version or checksum are wrong");
    }
    List<byte[]> sources = new ArrayList<>();
    long sourceBytes = 0;
    try (RdbInput in = new RdbInput();
        GrowingBuffer text = new GrowingBuffer(BUFFER_BYTES)) {
      in.wrap(address, bytes - PayloadFooter.BYTES);
      while (in.buffered() > 0) {
        int type = in.readByte("a type");
        if (type == RdbFormat.OPCODE_FUNCTION_PRE_RELEASE) {
          throw new BadPayloadException("Pre-GA function format not supported");
        }
        if (type != RdbFormat.OPCODE_FUNCTION) {
          throw new BadPayloadException("given type is not a function");
        }
        text.clear();
        in.readText(text, "a function library");
        sourceBytes += in.stringLength();
        HeapShare.require(sourceBytes, "a payload of functions");
        sources.add(Memory.bytes(in.stringAddress(), Math.toIntExact(in.stringLength())));
      }
    } catch (IOException corrupt) {
      throw new BadPayloadException("failed loading the given functions payload");
    }
    return sources;
  }
}
