package dev.millrace.engine.command.generic;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;

/**
 * HSCAN, SSCAN and ZSCAN, whatever they go over. The cursor is replied before the elements, so they
 * are passed twice: once to find out where the call ends, once to show those that are wanted.
 *
 * <p>Owned by: executor thread.
 */
public final class ElementScan {
  /** One step over a value, which asks {@link #shows} about each element it passes. */
  @FunctionalInterface
  public interface Step {
    /** Returns the next cursor, 0 at the end. */
    long from(long entry, long cursor);
  }

  private final ScanOptions options = new ScanOptions();
  private final int repliesPerElement;
  private final Step step;
  private boolean showing;
  private long counted;

  /** A scan that replies so many things for each element it shows. */
  public ElementScan(int repliesPerElement, Step step) {
    this.repliesPerElement = repliesPerElement;
    this.step = step;
  }

  /** Replies to a call whose options begin at its third argument; the entry is 0 for no key. */
  public void reply(Call call, long entry, long cursor) {
    ReplyWriter reply = call.reply();
    if (entry == 0) {
      reply.array(2);
      reply.bulkInteger(0);
      reply.array(0);
      return;
    }
    options.read(call, 3, false);
    showing = false;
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
    showing = true;
    counted = 0;
    long at = cursor;
    for (long i = 0; i < steps; i++) {
      at = step.from(entry, at);
    }
    reply.endArray(showsValues() ? counted * repliesPerElement : counted);
  }

  /** Whether an element is followed by its value or score. */
  public boolean showsValues() {
    return !options.namesOnly();
  }

  /** Whether an element that is passed is to be replied now. */
  public boolean shows(Element element) {
    if (showing && !options.matches(element)) {
      return false;
    }
    counted++;
    return showing;
  }
}
