package dev.millrace.engine.json;

import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Rows;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.protocol.ReplyWriter;

/**
 * Collects a command's result for each path match as JSON text, and converts the results to RESP.
 * An empty result means that the match had the wrong type, and becomes a null reply.
 *
 * <p>Owned by: executor thread.
 */
final class Results implements AutoCloseable {
  /** How a JSON value becomes a reply. */
  enum Form {
    /** A bulk string that contains the JSON text. */
    TEXT,
    /** Native RESP types at every nesting level. */
    EXPANDED,
    /** Native RESP types at the top level; nested arrays and objects stay JSON text. */
    EXPANDED_ONCE,
    /**
     * The JSON.RESP format: each array or object is a RESP array whose first item is the opening
     * bracket.
     */
    BRACKETED
  }

  /** The text of the next result is appended here. */
  final Text text = new Text();

  private final Rows ends = new Rows(1);
  private final Numbers numbers;
  private final Text decoded = new Text();
  private final Document view = new Document(new Budget());

  Results(Numbers numbers) {
    this.numbers = numbers;
  }

  /** Records the text appended since the previous call as one result. */
  void add() {
    ends.set(ends.add(), 0, text.length());
  }

  int count() {
    return ends.count();
  }

  boolean isNull(int index) {
    return start(index) == ends.get(index, 0);
  }

  private int start(int index) {
    return index == 0 ? 0 : ends.get(index - 1, 0);
  }

  /** Appends all results to {@code out} as a JSON array. */
  void appendArray(Text out) {
    out.append('[');
    for (int i = 0; i < count(); i++) {
      out.append(i == 0 ? "" : ",");
      out.append(isNull(i) ? "null" : "");
      out.append(text, start(i), ends.get(i, 0));
    }
    out.append(']');
  }

  /** Replies with an array of all results. */
  void replyAll(ReplyWriter reply, Form form) {
    reply.array(count());
    for (int i = 0; i < count(); i++) {
      reply(reply, i, form);
    }
  }

  void reply(ReplyWriter reply, int index, Form form) {
    if (isNull(index)) {
      reply.nullBulk();
    } else {
      view.open(text.address() + start(index), ends.get(index, 0) - start(index));
      value(reply, 0, form);
    }
  }

  /** Writes one JSON value to the reply, and returns the position after the value. */
  private int value(ReplyWriter reply, int value, Form form) {
    Kind kind = view.kind(value);
    if (kind.isContainer() && form != Form.TEXT) {
      return container(reply, value, form);
    }
    int end = view.end(value);
    long address = view.address(value);
    int length = end - value;
    if (form == Form.TEXT) {
      reply.bulk(address, length);
    } else if (kind == Kind.STRING) {
      decoded.clear();
      Strings.decode(address, address + length, decoded);
      reply.bulk(decoded.length() == 0 ? address : decoded.address(), decoded.length());
    } else if (kind == Kind.NULL) {
      reply.nullBulk();
    } else if (kind == Kind.BOOLEAN && form == Form.BRACKETED) {
      reply.simple(view.at(value) == 't' ? "true" : "false");
    } else if (kind == Kind.BOOLEAN) {
      reply.bool(view.at(value) == 't');
    } else if (Decimal.isLong(address, length)) {
      reply.integer(Decimal.parse(address, length));
    } else {
      reply.doubleValue(numbers.value(address, address + length));
    }
    return end;
  }

  private int container(ReplyWriter reply, int container, Form form) {
    boolean isObject = view.kind(container) == Kind.OBJECT;
    reply.begin();
    if (form == Form.BRACKETED) {
      reply.simple(isObject ? "{" : "[");
    }
    int items = 0;
    int at = view.firstChild(container) == Document.NONE ? container + 1 : container;
    // Each iteration writes one array element, member name or member value. The cursor rests on the
    // bracket, comma or colon just before that item.
    for (; view.at(at) != (isObject ? '}' : ']'); items++) {
      boolean asText = form == Form.EXPANDED_ONCE && view.kind(at + 1).isContainer();
      at = value(reply, at + 1, asText ? Form.TEXT : form);
    }
    if (isObject && form != Form.BRACKETED) {
      reply.endMap(items / 2);
    } else {
      reply.endArray(items + (form == Form.BRACKETED ? 1L : 0));
    }
    return at + 1;
  }

  void clear() {
    text.clear();
    ends.clear();
    decoded.clear();
  }

  @Override
  public void close() {
    text.close();
    ends.close();
    decoded.close();
  }
}
