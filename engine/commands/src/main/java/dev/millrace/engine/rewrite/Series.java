package dev.millrace.engine.rewrite;

/**
 * Adds many elements to a key, split across several commands so that each stays short.
 *
 * <p>Owned by: the thread that reads the RDB.
 */
final class Series {
  private final CommandWriter out;
  private final byte[] command;
  private final long keyAddress;
  private final int keyLength;
  private boolean open;

  /** The key's memory must stay valid until {@link #end}. */
  Series(CommandWriter out, byte[] command, long keyAddress, int keyLength) {
    this.out = out;
    this.command = command;
    this.keyAddress = keyAddress;
    this.keyLength = keyLength;
  }

  /** Returns the writer for the next element, starting a new command if needed. */
  CommandWriter next() {
    if (open && out.isCommandFull()) {
      end();
    }
    if (!open) {
      out.word(command).bytes(keyAddress, keyLength);
      open = true;
    }
    return out;
  }

  /** Completes the open command, if any. */
  void end() {
    if (open) {
      out.end();
      open = false;
    }
  }
}
