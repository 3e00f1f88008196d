package dev.millrace.engine.net.transport;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;

/**
 * The submission and completion queues of an io_uring (Linux 6.1 or later). The kernel processes
 * this ring's requests only during {@link #enter}, so it never interrupts the event loop for them.
 *
 * <p>Owned by: the thread that calls {@link #enable}.
 */
final class Ring implements AutoCloseable {
  // Fields of struct io_uring_sqe that the caller of submission() may set.
  static final int SQE_FLAGS = 1;
  static final int SQE_IOPRIO = 2;
  static final int SQE_ADDR = 16;
  static final int SQE_LEN = 24;
  static final int SQE_OP_FLAGS = 28;
  static final int SQE_OPTLEN = 44;

  // struct io_uring_cqe
  static final int CQE_USER_DATA = 0;
  static final int CQE_RESULT = 8;
  static final int CQE_FLAGS = 12;

  private static final int SQE_USER_DATA = 32;
  private static final int SQE_BYTES = 64;
  private static final int CQE_BYTES = 16;
  private static final int SUBMISSIONS = 256;
  private static final int COMPLETIONS = 4096;

  // struct io_uring_params
  private static final int CQ_ENTRIES = 4;
  private static final int FLAGS = 8;
  private static final int SQ_OFF_TAIL = 44;
  private static final int SQ_OFF_ARRAY = 64;
  private static final int CQ_OFF_HEAD = 80;
  private static final int CQ_OFF_TAIL = 84;
  private static final int CQ_OFF_CQES = 100;
  private static final int PARAMS_BYTES = 120;

  private static final int SETUP_CQSIZE = 1 << 3;
  private static final int SETUP_R_DISABLED = 1 << 6;
  private static final int SETUP_SUBMIT_ALL = 1 << 7;
  private static final int SETUP_SINGLE_ISSUER = 1 << 12;
  private static final int SETUP_DEFER_TASKRUN = 1 << 13;
  private static final int ENTER_GETEVENTS = 1;
  private static final int REGISTER_ENABLE_RINGS = 12;
  private static final long OFF_SQES = 0x10000000L;
  private static final int EBUSY = 16;
  private static final int PROT_READ_WRITE = 3;
  private static final int MAP_SHARED_POPULATE = 0x8001;

  // The C library has no functions for io_uring.
  private static final SystemCall SYSCALL = SystemCall.returningLong("syscall");
  private static final int IO_URING_SETUP = 425;
  private static final int IO_URING_ENTER = 426;
  private static final int IO_URING_REGISTER = 427;

  private static final SystemCall MMAP = SystemCall.returningLong("mmap");
  private static final SystemCall MUNMAP = SystemCall.returningInt("munmap");

  private final MemorySegment errno = SystemCall.newCallState();
  private final int descriptor;
  private final Mapping queues;
  private final Mapping submissions;
  private final long submissionTailAt;
  private final long completionHeadAt;
  private final long completionTailAt;
  private final long completions;
  private int submissionTail;
  private int unsubmitted;
  private int completionHead;

  private record Mapping(long address, long bytes) {
    static Mapping of(int descriptor, long offset, long bytes) throws IOException {
      long address = MMAP.call(0, bytes, PROT_READ_WRITE, MAP_SHARED_POPULATE, descriptor, offset);
      Memory.adopt(Linux.require("mmap", address), bytes);
      return new Mapping(address, bytes);
    }

    void unmap() {
      Memory.disown(address);
      MUNMAP.call(address, bytes);
    }
  }

  Ring() throws IOException {
    try (Region params = new Region(PARAMS_BYTES)) {
      long p = params.address();
      Memory.putInt(p + CQ_ENTRIES, COMPLETIONS);
      Memory.putInt(
          p + FLAGS,
          SETUP_CQSIZE
              | SETUP_R_DISABLED
              | SETUP_SUBMIT_ALL
              | SETUP_SINGLE_ISSUER
              | SETUP_DEFER_TASKRUN);
      descriptor =
          (int) Linux.require("io_uring_setup", SYSCALL.call(IO_URING_SETUP, SUBMISSIONS, p));
      // In the mapping, the submission index array comes after the completion entries.
      int array = Memory.getInt(p + SQ_OFF_ARRAY);
      Mapping first = null;
      try {
        first = Mapping.of(descriptor, 0, array + (long) Integer.BYTES * SUBMISSIONS);
        submissions = Mapping.of(descriptor, OFF_SQES, (long) SQE_BYTES * SUBMISSIONS);
      } catch (IOException e) {
        if (first != null) {
          first.unmap();
        }
        Linux.CLOSE.call(descriptor);
        throw e;
      }
      queues = first;
      submissionTailAt = queues.address + Memory.getInt(p + SQ_OFF_TAIL);
      completionHeadAt = queues.address + Memory.getInt(p + CQ_OFF_HEAD);
      completionTailAt = queues.address + Memory.getInt(p + CQ_OFF_TAIL);
      completions = queues.address + Memory.getInt(p + CQ_OFF_CQES);
      for (int i = 0; i < SUBMISSIONS; i++) {
        Memory.putInt(queues.address + array + (long) Integer.BYTES * i, i);
      }
    }
  }

  /** {@code io_uring_register(2)}. */
  void register(int operation, long argument, int count) throws IOException {
    Linux.require(
        "io_uring_register",
        SYSCALL.call(IO_URING_REGISTER, descriptor, operation, argument, count, 0));
  }

  /** Makes the calling thread the only one that may submit. */
  void enable() throws IOException {
    register(REGISTER_ENABLE_RINGS, 0, 0);
  }

  /** Queues a submission entry (SQE) and returns its address. Fields not given here are zeroed. */
  long submission(int opcode, int file, long userData) {
    while (unsubmitted == SUBMISSIONS) {
      submit();
    }
    long entry = submissions.address + (long) SQE_BYTES * (submissionTail & (SUBMISSIONS - 1));
    Memory.putLong(entry, opcode | (long) file << 32);
    for (int field = Long.BYTES; field < SQE_BYTES; field += Long.BYTES) {
      Memory.putLong(entry + field, 0);
    }
    Memory.putLong(entry + SQE_USER_DATA, userData);
    submissionTail++;
    unsubmitted++;
    return entry;
  }

  /**
   * Submits the queued requests, without letting the kernel work on earlier ones. For example, an
   * earlier receive does not complete even if its data has arrived. That happens only in {@link
   * #submitAndWait}.
   */
  void submit() {
    if (unsubmitted > 0) {
      enter(0, 0);
    }
  }

  /**
   * Submits, lets the kernel process earlier requests, and waits for {@code awaited} completions.
   */
  void submitAndWait(int awaited) {
    enter(awaited, ENTER_GETEVENTS);
  }

  private void enter(int awaited, int flags) {
    VarHandle.releaseFence();
    Memory.putInt(completionHeadAt, completionHead);
    Memory.putInt(submissionTailAt, submissionTail);
    // io_uring_enter's last parameter, the signal mask size, is omitted because no mask is passed.
    long result = SYSCALL.call(errno, IO_URING_ENTER, descriptor, unsubmitted, awaited, flags, 0);
    if (result >= 0) {
      unsubmitted -= (int) result;
    } else if (result != -SystemCall.EINTR && result != -SystemCall.EAGAIN && result != -EBUSY) {
      throw new IllegalStateException("io_uring_enter: " + SystemCall.describe(result));
    }
  }

  boolean hasCompletion() {
    boolean any = Memory.getInt(completionTailAt) != completionHead;
    VarHandle.acquireFence();
    return any;
  }

  /**
   * Removes the oldest completion entry and returns its address. The address is valid until another
   * method is called.
   */
  long takeCompletion() {
    long entry = completions + (long) CQE_BYTES * (completionHead & (COMPLETIONS - 1));
    completionHead++;
    return entry;
  }

  @Override
  public void close() {
    queues.unmap();
    submissions.unmap();
    Linux.CLOSE.call(descriptor);
  }
}
