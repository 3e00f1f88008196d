package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.MemoryRefusedError;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over one decoded command. It points into its {@link RequestBuffer} and is valid until
 * that buffer is modified or released. Moving it does not allocate.
 *
 * <p>Owned by: the thread that reads the buffer, normally the executor.
 */
public final class Request {
  private long base;
  private long arguments;
  private int argc;
  private long wireAddress;
  private int wireLength;
  private @Nullable KnownCommand command;
  private long keyHash;

  void point(
      long base,
      long arguments,
      int argc,
      int wireStart,
      int wireLength,
      @Nullable KnownCommand command,
      long keyHash) {
    this.base = base;
    this.arguments = arguments;
    this.argc = argc;
    this.wireAddress = wireLength == 0 ? 0 : base + wireStart;
    this.wireLength = wireLength;
    this.command = command;
    this.keyHash = keyHash;
  }

  /** Number of arguments, the command's name included: at least 1. */
  public int argc() {
    return argc;
  }

  /** Address of argument i's first byte; the name is argument 0. */
  public long address(int i) {
    assert i >= 0 && i < argc : "argument " + i + " of " + argc;
    return base + (Memory.getLong(arguments + 8L * i) >>> 32);
  }

  /** Length of argument i in bytes. */
  public int length(int i) {
    assert i >= 0 && i < argc : "argument " + i + " of " + argc;
    return Memory.getInt(arguments + 8L * i);
  }

  /**
   * The address of the command's raw bytes, or 0 if they cannot be propagated verbatim. That is the
   * case for inline commands, and for commands with a malformed CRLF (which Redis tolerates).
   */
  public long wireAddress() {
    return wireAddress;
  }

  /**
   * The length of the raw command, from {@code *} to the last CRLF. Returns 0 if the command cannot
   * be propagated verbatim, for example because it is an inline command.
   */
  public int wireLength() {
    return wireLength;
  }

  /**
   * The size of the command as the client sent it. For an inline command, counts the arguments,
   * single spaces and CRLF.
   */
  public long sentBytes() {
    if (wireLength != 0) {
      return wireLength;
    }
    long bytes = argc() + 1L;
    for (int i = 0; i < argc(); i++) {
      bytes += length(i);
    }
    return bytes;
  }

  /** The size of a copy: that of the raw command, or else of the arguments alone. */
  public long storedBytes() {
    return wireLength != 0 ? wireLength : sentBytes() - (argc + 1L);
  }

  /** The resolved command; null if unknown. */
  public @Nullable KnownCommand command() {
    return command;
  }

  /**
   * The first key's hash, by {@link CommandLookup#hashing}; 0 if the command is unknown or has no
   * key.
   */
  public long keyHash() {
    return keyHash;
  }

  /**
   * Argument i with each byte as one char (ISO-8859-1), so that no byte is lost. Allocates.
   *
   * @throws MemoryRefusedError as {@link #bytes}
   */
  public String text(int i) {
    return new String(bytes(i), StandardCharsets.ISO_8859_1);
  }

  /** Like {@link #text(int)}, truncated to {@code bytesMax}. */
  public String text(int i, int bytesMax) {
    return new String(
        Memory.bytes(address(i), Math.min(bytesMax, length(i))), StandardCharsets.ISO_8859_1);
  }

  /**
   * Returns a heap copy of argument i.
   *
   * @throws MemoryRefusedError if the argument is so large that copying it could exhaust the heap
   */
  public byte[] bytes(int i) {
    int length = length(i);
    HeapShare.require(length, "an argument");
    return Memory.bytes(address(i), length);
  }

  /** Whether argument i equals the given lower-case keyword, ignoring case. */
  public boolean is(int i, byte[] lowerCaseAscii) {
    return Memory.equalIgnoreCase(address(i), length(i), lowerCaseAscii);
  }
}
