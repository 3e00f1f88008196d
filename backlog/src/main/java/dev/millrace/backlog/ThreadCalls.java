package dev.millrace.backlog;

/** The Linux system calls for threads that libc does not wrap. Use only if {@link #IS_KNOWN}. */
public final class ThreadCalls {
  private static final String ARCHITECTURE = System.getProperty("os.arch");
  private static final boolean IS_X86 = ARCHITECTURE.equals("amd64");

  /** Whether the system call numbers below are those of this processor. */
  public static final boolean IS_KNOWN = IS_X86 || ARCHITECTURE.equals("aarch64");

  static final int FUTEX = IS_X86 ? 202 : 98;
  public static final int GETTID = IS_X86 ? 186 : 178;

  private ThreadCalls() {}

  /** Holds the handle of {@code syscall(2)}, so that it is linked only on first use. */
  public static final class Linked {
    public static final SystemCall SYSCALL = SystemCall.returningLong("syscall");

    private Linked() {}
  }
}
