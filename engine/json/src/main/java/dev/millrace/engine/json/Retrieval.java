package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.path.PathParser;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Memory;

/**
 * JSON.GET, JSON.MGET and JSON.RESP.
 *
 * <p>Owned by: executor thread.
 */
final class Retrieval {
  static final byte[] FORMAT = JsonArguments.of("format");

  private static final byte[] INDENT = JsonArguments.of("indent");
  private static final byte[] NEWLINE = JsonArguments.of("newline");
  private static final byte[] SPACE = JsonArguments.of("space");
  private static final byte[] NOESCAPE = JsonArguments.of("noescape");
  private static final byte[] STRING = JsonArguments.of("string");
  private static final byte[] STRINGS = JsonArguments.of("strings");
  private static final byte[] EXPAND = JsonArguments.of("expand");
  private static final byte[] EXPAND1 = JsonArguments.of("expand1");
  private static final CommandError BAD_FORMAT = new CommandError("ERR wrong reply format");
  private static final CommandError NEEDS_RESP3 =
      new CommandError("ERR FORMAT argument is not supported on RESP2");

  private final Workspace work;
  private final Text out;

  // The argument indexes of the current JSON.GET's options; 0 if absent.
  private int indent;
  private int newline;
  private int space;
  private int pathCount;
  private boolean areAllLegacy;
  private Results.Form form = Results.Form.TEXT;

  Retrieval(Workspace work) {
    this.work = work;
    this.out = work.results.text;
  }

  /** Parses the value of the FORMAT option. */
  static Results.Form form(Call call, int argument) {
    if (call.is(argument, STRING) || call.is(argument, STRINGS)) {
      return Results.Form.TEXT;
    }
    if (!call.is(argument, EXPAND) && !call.is(argument, EXPAND1)) {
      throw BAD_FORMAT;
    }
    if (call.reply().protocol() == 2 && !call.client().isMasterOrInternal()) {
      throw NEEDS_RESP3;
    }
    return call.is(argument, EXPAND) ? Results.Form.EXPANDED : Results.Form.EXPANDED_ONCE;
  }

  void get(Call call) {
    readOptions(call);
    long entry = work.find(call, 1);
    if (entry == 0) {
      call.reply().nullBulk();
      return;
    }
    work.open(entry);
    if (form != Results.Form.TEXT) {
      replyExpanded(call);
      return;
    }
    if (pathCount > 1) {
      appendByPath(call);
    } else {
      work.parsePath(call, nextPath(call, 2));
      appendMatches(areAllLegacy);
    }
    Text reply = indent + newline + space == 0 ? out : indented(call);
    call.reply().bulk(reply.address(), reply.length());
  }

  private void readOptions(Call call) {
    indent = 0;
    newline = 0;
    space = 0;
    pathCount = 0;
    areAllLegacy = true;
    form = Results.Form.TEXT;
    for (int i = 2; i < call.argc(); i++) {
      if (takesValue(call, i)) {
        if (++i == call.argc()) {
          throw CommandError.SYNTAX;
        }
        indent = call.is(i - 1, INDENT) ? i : indent;
        newline = call.is(i - 1, NEWLINE) ? i : newline;
        space = call.is(i - 1, SPACE) ? i : space;
        form = call.is(i - 1, FORMAT) ? form(call, i) : form;
      } else if (!call.is(i, NOESCAPE)) {
        pathCount++;
        areAllLegacy &= PathParser.isLegacy(call.address(i), call.length(i));
      }
    }
  }

  private static boolean takesValue(Call call, int i) {
    return call.is(i, INDENT) || call.is(i, NEWLINE) || call.is(i, SPACE) || call.is(i, FORMAT);
  }

  /** The index of the next path argument; past the last argument if there is none. */
  private static int nextPath(Call call, int from) {
    int i = from;
    while (i < call.argc() && (takesValue(call, i) || call.is(i, NOESCAPE))) {
      i += takesValue(call, i) ? 2 : 1;
    }
    return i;
  }

  /** Appends the first match, or a JSON array of all matches. */
  private void appendMatches(boolean onlyFirst) {
    int count = work.search();
    if (onlyFirst) {
      if (count == 0) {
        throw Workspace.NO_PATH;
      }
      work.document.copy(work.matches.value(0), out);
      return;
    }
    out.append('[');
    for (int i = 0; i < count; i++) {
      out.append(i == 0 ? "" : ",");
      work.document.copy(work.matches.value(i), out);
    }
    out.append(']');
  }

  /** Appends an object with a member for each distinct path. */
  private void appendByPath(Call call) {
    for (int i = nextPath(call, 2); i < call.argc(); i = nextPath(call, i + 1)) {
      work.sorted.add(hash(call, i), i);
    }
    work.sorted.sort();
    for (int i = nextPath(call, 2); i < call.argc(); i = nextPath(call, i + 1)) {
      if (!isRepeated(call, i)) {
        work.parsePath(call, i);
        out.append(out.length() == 0 ? '{' : ',');
        Strings.quote(call.address(i), call.length(i), out);
        out.append(':');
        appendMatches(areAllLegacy);
      }
    }
    out.append('}');
  }

  private static int hash(Call call, int path) {
    return (int) Memory.hash(call.address(path), call.length(path));
  }

  private boolean isRepeated(Call call, int path) {
    int length = call.length(path);
    for (int rank = work.sorted.rankOf(hash(call, path)); work.sorted.index(rank) != path; rank++) {
      int i = work.sorted.index(rank);
      if (call.length(i) == length && Memory.equal(call.address(i), call.address(path), length)) {
        return true;
      }
    }
    return false;
  }

  /** Replies with one array per path, containing that path's matches as native RESP3 types. */
  private void replyExpanded(Call call) {
    int[] counts = new int[Math.max(1, pathCount)];
    for (int i = 0, path = nextPath(call, 2);
        i < counts.length;
        i++, path = nextPath(call, path + 1)) {
      work.parsePath(call, path);
      counts[i] = collectMatches();
    }
    call.reply().array(counts.length);
    int result = 0;
    for (int count : counts) {
      call.reply().array(count);
      for (int i = 0; i < count; i++) {
        work.results.reply(call.reply(), result++, form);
      }
    }
  }

  private int collectMatches() {
    int count = work.search();
    for (int i = 0; i < count; i++) {
      work.document.copy(work.matches.value(i), out);
      work.results.add();
    }
    return count;
  }

  private Text indented(Call call) {
    Text pretty = work.scratch;
    long limit = out.address() + out.length();
    int depth = 0;
    for (long at = out.address(), end; at < limit; at = end) {
      byte octet = Memory.getByte(at);
      boolean opens = octet == '[' || octet == '{';
      boolean isEmpty = opens && Memory.getByte(at + 1) == octet + 2;
      end = octet == '"' ? Strings.end(at, limit) : at + (isEmpty ? 2 : 1);
      if (octet == ']' || octet == '}') {
        newLine(call, --depth, pretty);
      }
      pretty.append(at, end - at);
      if (octet == ':') {
        option(call, space, pretty);
      } else if (octet == ',' || (opens && !isEmpty)) {
        depth += opens ? 1 : 0;
        newLine(call, depth, pretty);
      }
    }
    return pretty;
  }

  private void newLine(Call call, int depth, Text pretty) {
    option(call, newline, pretty);
    for (int i = 0; indent != 0 && call.length(indent) > 0 && i < depth; i++) {
      option(call, indent, pretty);
    }
  }

  private static void option(Call call, int argument, Text pretty) {
    if (argument != 0) {
      pretty.append(call.address(argument), call.length(argument));
    }
  }

  /**
   * JSON.MGET. Replies with null for a key that holds no JSON document, or if a legacy path has no
   * match.
   */
  void getMany(Call call) {
    work.parsePath(call, call.argc() - 1);
    for (int key = 1; key < call.argc() - 1; key++) {
      long entry = call.database().find(call.address(key), call.length(key), call.keyHash(key));
      if (entry != 0 && work.type.isDocument(entry)) {
        work.open(entry);
        if (!work.path.isLegacy()) {
          appendMatches(false);
        } else if (work.search() > 0) {
          work.document.copy(work.matches.value(0), out);
        }
      }
      work.results.add();
    }
    work.results.replyAll(call.reply(), Results.Form.TEXT);
  }

  void resp(Call call) {
    work.parsePath(call, 2);
    long entry = work.find(call, 1);
    if (entry == 0) {
      call.reply().nullBulk();
      return;
    }
    work.open(entry);
    if (work.path.isLegacy()) {
      appendMatches(true);
      work.results.add();
      work.results.reply(call.reply(), 0, Results.Form.BRACKETED);
    } else {
      collectMatches();
      work.results.replyAll(call.reply(), Results.Form.BRACKETED);
    }
  }
}
