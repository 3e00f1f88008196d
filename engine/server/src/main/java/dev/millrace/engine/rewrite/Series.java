package dev.millrace.engine.rewrite;

/**
 * Gives a key many elements, by as many commands of one name as keep each of them short.
 *
 * <p>Owned by: the thread that reads the RDB.
 */
final class Series {
  private final CommandWriter out;
  private final byte[] command;
  private final long keyAddress;
  private final int keyLength;
  private boolean open;

  /** The key's name stays in its place until {@link #end}. */
  Series(CommandWriter out, byte[] command, long keyAddress, int keyLength) {
    this.out = out;
    this.command = command;
    this.keyAddress = keyAddress;
    this.keyLength = keyLength;
  }

  /** Where the next element is written. */
  CommandWriter next() {
    if (open && out.isEnough()) {
      end();
    }
    if (!open) {
      out.word(command).bytes(keyAddress, keyLength);
      open = true;
    }
    return out;
  }

  /** There are no more. */
  void end() {
    if (open) {
      out.end();
      open = false;
    }
  }
}
