package dev.millrace.engine.handoff;

import dev.millrace.backlog.SystemCall;

/** The Linux system calls of this package. Use only if {@link #IS_KNOWN} is true. */
final class Kernel {
  private static final String ARCHITECTURE = System.getProperty("os.arch");
  private static final boolean IS_X86 = ARCHITECTURE.equals("amd64");

  /** Whether the system call numbers below are those of this processor. */
  static final boolean IS_KNOWN = IS_X86 || ARCHITECTURE.equals("aarch64");

  // Raw system call numbers: libc has no wrapper for futex, and older versions have none for
  // gettid.
  static final int FUTEX = IS_X86 ? 202 : 98;
  static final int GETTID = IS_X86 ? 186 : 178;

  private Kernel() {}

  /** Holds the libc function handles, so that they are linked only on first use. */
  static final class Calls {
    static final SystemCall SYSCALL = SystemCall.returningLong("syscall");
    static final SystemCall GETCPU = SystemCall.returningInt("sched_getcpu");
    static final SystemCall GETAFFINITY = SystemCall.returningInt("sched_getaffinity");
    static final SystemCall SETAFFINITY = SystemCall.returningInt("sched_setaffinity");

    private Calls() {}
  }
}
