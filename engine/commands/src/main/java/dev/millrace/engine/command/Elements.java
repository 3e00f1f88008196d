package dev.millrace.engine.command;

import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;

/**
 * Writes collection elements to replies and to propagated commands. Stateless; executor thread
 * only.
 */
public final class Elements {
  private Elements() {}

  /** Writes an element as a bulk string reply. */
  public static void reply(ReplyWriter reply, Element element) {
    if (element.isInteger()) {
      reply.bulkInteger(element.integer());
    } else {
      reply.bulk(element.address(), element.length());
    }
  }

  /** Adds an element's text as the next argument of a propagated command. */
  public static Effects argument(Effects effect, Element element) {
    return element.isInteger()
        ? effect.argument(element.integer())
        : effect.argument(element.address(), element.length());
  }
}
