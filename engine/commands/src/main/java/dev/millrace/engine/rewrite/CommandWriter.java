package dev.millrace.engine.rewrite;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealText;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.struct.Element;
import java.nio.charset.StandardCharsets;
import java.util.function.UnaryOperator;

/**
 * Collects generated commands and submits them in batches. Each batch is small enough for the
 * executor to run in a fraction of a millisecond. A transaction is never split.
 *
 * <p>Owned by: the thread that reads the RDB.
 */
public final class CommandWriter implements AutoCloseable {
  /**
   * The target size of a batch of commands. A long command, such as an RPUSH of many elements, is
   * also split at about this size.
   */
  public static final int BYTES = 64 << 10;

  /** The target number of arguments in a batch. */
  public static final int ARGUMENTS = 1024;

  private static final int NUMBER_BYTES = 64;

  private final CommandLookup lookup;
  private final UnaryOperator<RequestBuffer> submitter;
  private final Region text = new Region(NUMBER_BYTES);
  private RequestBuffer batch;
  private int arguments;
  private int commandBytes;
  private int commandArguments;
  private boolean inTransaction;

  /**
   * Creates a writer.
   *
   * @param first the initial buffer
   * @param submitter submits a batch for execution and returns an empty buffer for the next one
   */
  public CommandWriter(
      CommandLookup lookup, RequestBuffer first, UnaryOperator<RequestBuffer> submitter) {
    this.lookup = lookup;
    this.batch = first;
    this.submitter = submitter;
  }

  /** Encodes a keyword for {@link #word}. */
  public static byte[] ascii(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  public CommandWriter word(byte[] word) {
    batch.argument(word);
    return added(word.length);
  }

  public CommandWriter bytes(long address, int length) {
    batch.argument(address, length);
    return added(length);
  }

  public CommandWriter element(Element element) {
    return element.isInteger()
        ? number(element.integer())
        : bytes(element.address(), element.length());
  }

  public CommandWriter number(long value) {
    return bytes(text.address(), Decimal.format(value, text.address()));
  }

  /** Appends a double in a form that round-trips exactly. */
  public CommandWriter real(double value) {
    return bytes(text.address(), RealText.write(value, text.address()));
  }

  /** Appends a stream entry ID. */
  public CommandWriter id(long millis, long sequence) {
    long hyphen = Decimal.writeUnsigned(text.address(), millis);
    Memory.putByte(hyphen, (byte) '-');
    long end = Decimal.writeUnsigned(hyphen + 1, sequence);
    return bytes(text.address(), (int) (end - text.address()));
  }

  private CommandWriter added(int length) {
    commandArguments++;
    commandBytes += length;
    return this;
  }

  /** Whether the current command has reached its target size. */
  public boolean isCommandFull() {
    return commandBytes >= BYTES || commandArguments >= ARGUMENTS / 2;
  }

  /** Completes the current command. */
  public void end() {
    batch.endGenerated(lookup);
    ended();
  }

  /** Appends a verbatim copy of a command. */
  public void copy(Request request) {
    batch.add(request);
    commandArguments = request.argc();
    ended();
  }

  private void ended() {
    arguments += commandArguments;
    commandArguments = 0;
    commandBytes = 0;
    if (!inTransaction && (batch.filled() >= BYTES || arguments >= ARGUMENTS)) {
      flush();
    }
  }

  /** Keeps the following commands in one batch until {@link #endTransaction}. */
  public void beginTransaction() {
    inTransaction = true;
  }

  public void endTransaction() {
    inTransaction = false;
  }

  /** Submits the collected commands. */
  public void flush() {
    if (batch.count() > 0) {
      batch = submitter.apply(batch);
    }
    reset();
  }

  /** Restarts with a new buffer, discarding unsubmitted commands. */
  public void begin(RequestBuffer first) {
    batch = first;
    reset();
  }

  private void reset() {
    batch.clear();
    arguments = 0;
    commandArguments = 0;
    commandBytes = 0;
    inTransaction = false;
  }

  @Override
  public void close() {
    text.close();
  }
}
