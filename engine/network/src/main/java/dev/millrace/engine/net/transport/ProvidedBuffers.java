package dev.millrace.engine.net.transport;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.lang.invoke.VarHandle;

/**
 * The io_uring provided buffers of a {@link Ring} (buffer group 0). The kernel picks a buffer only
 * when data arrives, so an idle connection holds none.
 *
 * <p>Owned by: the ring's thread.
 */
final class ProvidedBuffers implements AutoCloseable {
  static final int COUNT = 128;
  static final int BYTES = 32 * 1024;

  /**
   * The distance between the start addresses of two buffers. It is deliberately not a power of two.
   * With a power of two, the first bytes of all buffers would compete for the same few CPU cache
   * sets.
   */
  private static final int STRIDE = BYTES + 192;

  private static final int REGISTER_PBUF_RING = 22;

  // struct io_uring_buf_reg
  private static final int REG_ENTRIES = 8;
  private static final int REG_BYTES = 40;

  // struct io_uring_buf. The buffer ring's tail is stored in the reserved field of the first entry.
  private static final int LEN = 8;
  private static final int ID = 12;
  private static final int TAIL = 14;
  private static final int ENTRY_BYTES = 16;

  private final Region entries = new Region((long) ENTRY_BYTES * COUNT);
  private final Region buffers = new Region((long) STRIDE * COUNT);
  private int tail;

  void registerWith(Ring ring) throws IOException {
    for (int id = 0; id < COUNT; id++) {
      provide(id);
    }
    try (Region registration = new Region(REG_BYTES)) {
      Memory.putLong(registration.address(), entries.address());
      Memory.putInt(registration.address() + REG_ENTRIES, COUNT);
      ring.register(REGISTER_PBUF_RING, registration.address(), 1);
    }
  }

  long address(int id) {
    return buffers.address() + (long) STRIDE * id;
  }

  /** Lets the kernel fill the buffer again. */
  void provide(int id) {
    long entry = entries.address() + (long) ENTRY_BYTES * (tail & (COUNT - 1));
    Memory.putLong(entry, address(id));
    Memory.putInt(entry + LEN, BYTES);
    Memory.putShort(entry + ID, (short) id);
    tail++;
    VarHandle.releaseFence();
    Memory.putShort(entries.address() + TAIL, (short) tail);
  }

  @Override
  public void close() {
    entries.close();
    buffers.close();
  }
}
