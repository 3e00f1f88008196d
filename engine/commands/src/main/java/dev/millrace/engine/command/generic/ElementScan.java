package dev.millrace.engine.command.generic;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;

/**
 * Shared implementation of HSCAN, SSCAN and ZSCAN. The cursor precedes the elements in the reply,
 * so the scan runs twice: first to find the next cursor, then to write the matching elements.
 *
 * <p>Owned by: executor thread.
 */
public final class ElementScan {
  /**
   * One scan step over a collection. Implementations must call {@link #accept} for each visited
   * element.
   */
  @FunctionalInterface
  public interface Step {
    /** Returns the next cursor, 0 at the end. */
    long from(long entry, long cursor);
  }

  private final ScanOptions options = new ScanOptions();
  private final int repliesPerElement;
  private final Step step;
  private boolean writing;
  private long counted;

  /** Creates a scan that writes {@code repliesPerElement} reply items per matching element. */
  public ElementScan(int repliesPerElement, Step step) {
    this.repliesPerElement = repliesPerElement;
    this.step = step;
  }

  /**
   * Runs the scan and writes the reply. Options start at argument 3; {@code entry} is 0 for a
   * missing key.
   */
  public void reply(Call call, long entry, long cursor) {
    ReplyWriter reply = call.reply();
    if (entry == 0) {
      reply.array(2);
      reply.bulkInteger(0);
      reply.array(0);
      return;
    }
    options.read(call, 3, false);
    writing = false;
    counted = 0;
    long end = cursor;
    long steps = 0;
    do {
      end = step.from(entry, end);
      steps++;
    } while (end != 0 && steps <= options.steps() && counted < options.count());
    reply.array(2);
    reply.bulk(Long.toUnsignedString(end));
    reply.begin();
    writing = true;
    counted = 0;
    long at = cursor;
    for (long i = 0; i < steps; i++) {
      at = step.from(entry, at);
    }
    reply.endArray(includesValues() ? counted * repliesPerElement : counted);
  }

  /** Whether an element is followed by its value or score. */
  public boolean includesValues() {
    return !options.namesOnly();
  }

  /**
   * Counts a visited element, and returns whether to write it to the reply. A scan makes two
   * passes. The first only finds the next cursor, so this method returns false during that pass.
   */
  public boolean accept(Element element) {
    if (writing && !options.matches(element)) {
      return false;
    }
    counted++;
    return writing;
  }
}
