package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.json.Changes.Action;
import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Order;
import dev.millrace.engine.json.path.Matches;
import dev.millrace.engine.json.text.Rows;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;

/**
 * Rewrites a JSON write for replication, so that it has the same effect in every JSON module. It
 * sends either the individual changes or the whole enclosing value, whichever is cheaper for a
 * replica.
 *
 * <p>Owned by: executor thread.
 */
final class Propagation implements AutoCloseable {

  private enum Form {
    AS_IT_CAME,
    PER_LOCATION,
    ENCLOSING_VALUE
  }

  /**
   * JSON Pointer's special characters. valkey-json misplaces a new member whose name contains one.
   */
  static final String POINTER_CHARS = "/~";

  private static final byte[] SET = JsonArguments.of("json.set");
  private static final byte[] DEL = JsonArguments.of("json.del");
  private static final byte[] TRIM = JsonArguments.of("json.arrtrim");
  private static final byte[] PERSIST = JsonArguments.of("persist");
  private static final byte[] PEXPIREAT = JsonArguments.of("pexpireat");
  private static final byte[] ROOT = JsonArguments.of("$");

  // A write can be replicated as many small commands or as one large value. To compare the two, the
  // cost of a command on a replica is expressed in bytes of JSON. Rewriting one chunk of the
  // document costs COMMAND_BYTES. Finding that chunk costs the document's length divided by
  // DOCUMENT_BYTES_PER_BYTE.
  private static final int COMMAND_BYTES = 512;
  private static final int DOCUMENT_BYTES_PER_BYTE = 8192;

  /** Up to this size, replacing a whole value is as cheap as editing it. */
  private static final int SMALL_BYTES = 4096;

  // For each change, the paths buffer holds a JSON path and then an optional Placeholder path.
  // These two columns of pathEnds record where each path ends.
  private static final int PATH_END = 0;
  private static final int PLACEHOLDER_END = 1;

  private final Workspace work;
  private final Changes changes;
  private final Matches matches;

  /**
   * A document reader with no work limit, because nothing may fail once the document has changed.
   */
  private final Document document = new Document(new Budget());

  private final Text paths = new Text();
  private final Rows pathEnds = new Rows(2);
  private final Text encodedName = new Text();
  private final Order order = new Order();
  private Form form = Form.AS_IT_CAME;
  private int enclosing;
  private int growth;

  Propagation(Workspace work) {
    this.work = work;
    this.changes = work.changes;
    this.matches = work.matches;
  }

  /**
   * Chooses how to replicate the write and builds the paths for it. Must run before the edits are
   * applied.
   */
  void prepare(Call call, long entry) {
    boolean isPortable = work.dialect.isPortable() && work.path.isPortable();
    form = Form.AS_IT_CAME;
    if (call.isReplayed() || (isPortable && work.path.isDefinite())) {
      return;
    }
    document.open(entry);
    growth = work.type.lengthAfter(entry, work.edits) - document.length();
    enclosing = changes.node(0);
    // If the document becomes empty, do not replicate the individual deletions. On Redis 8,
    // deleting the root's last child would delete the whole key.
    boolean needsValue = document.length() + growth == Removal.EMPTY_CONTAINER_BYTES;
    for (int i = 0; i < changes.count(); i++) {
      int node = changes.node(i);
      enclosing =
          matches.enclosing(
              enclosing, changes.action(i) == Action.DELETE ? matches.parentOf(node) : node);
      needsValue |= changes.action(i) == Action.REWRITE;
    }
    if (!needsValue && writePaths(call) && !hasEscapes()) {
      form = Form.PER_LOCATION;
    } else if (!isPortable) {
      form = Form.ENCLOSING_VALUE;
      enclosing = writeSafePath(enclosing);
    }
  }

  private int newLength(int node) {
    return document.end(matches.valueOf(node)) - matches.valueOf(node) + growth;
  }

  /**
   * Writes the path of the node, or of its nearest ancestor whose path needs no escapes. Returns
   * the node used.
   */
  private int writeSafePath(int node) {
    for (writeOnlyPath(node); hasEscapes(); writeOnlyPath(node)) {
      node = matches.parentOf(node);
    }
    return node;
  }

  private void writeOnlyPath(int node) {
    paths.truncate(0);
    matches.appendPathOf(node, document, paths);
  }

  /**
   * Whether any path has a backslash escape. JSON modules and versions interpret those differently.
   */
  private boolean hasEscapes() {
    return paths.hasAnyOf("\\", 0, paths.length());
  }

  private boolean hasPointerChars(int change) {
    return changes.action(change) == Action.ADD
        && work.values.hasAnyOf(POINTER_CHARS, changes.from(change), nameEnd(change));
  }

  private int nameEnd(int change) {
    long text = work.values.address();
    return (int) (Strings.end(text + changes.from(change), text + changes.to(change)) - text);
  }

  /**
   * Appends the path of a new member's {@link Placeholder} to {@link #paths}. For example, the
   * member {@code a/b} needs a placeholder named {@code a~1b}. Returns false if a placeholder and a
   * real member could have the same name.
   */
  private boolean writePlaceholderPath(int change) {
    int from = changes.from(change);
    if (changes.count() > 1 && Placeholder.isEncoded(work.values, from, nameEnd(change))) {
      // This member has a name like a~1b. Another change might add a/b, and would need the name
      // a~1b for its Placeholder.
      return false;
    }
    encodedName.truncate(0);
    Placeholder.encode(work.values, from, nameEnd(change) + 1, encodedName);
    int object = changes.node(change);
    matches.appendPathOf(object, document, paths);
    Matches.appendName(encodedName.address(), encodedName.length() - 1, paths);
    return document.member(matches.valueOf(object), encodedName.address(), encodedName.length())
        == Document.NONE;
  }

  /**
   * Appends the JSON path of each change to {@link #paths}. Returns false if the changes should not
   * be replicated one by one. The caller then replicates one value that contains them all.
   */
  private boolean writePaths(Call call) {
    long commandCost =
        COMMAND_BYTES + (long) call.length(1) + document.length() / DOCUMENT_BYTES_PER_BYTE;
    long room = newLength(enclosing) + SMALL_BYTES - (changes.count() - 1) * commandCost;
    paths.truncate(0);
    for (int i = 0; i < changes.count(); i++) {
      if (paths.length() > room) {
        return false;
      }
      matches.appendPathOf(changes.node(i), document, paths);
      boolean adds = changes.action(i) == Action.ADD;
      if (adds) {
        int name = changes.from(i);
        Matches.appendName(work.values.address() + name, nameEnd(i) - name, paths);
      }
      pathEnds.set(pathEnds.add(), PATH_END, paths.length());
      if (hasPointerChars(i)) {
        if (!writePlaceholderPath(i)) {
          return false;
        }
        room -= 2 * commandCost;
      }
      pathEnds.set(i, PLACEHOLDER_END, paths.length());
      // Choose the order in which the changes are replicated. New members come first, so that the
      // root is never temporarily empty. The other changes run from the end of the document to its
      // start, so that array indexes stay valid. If a value is both changed and deleted, the
      // deletion comes last.
      int rank =
          -2 * matches.valueOf(changes.node(i)) + (changes.action(i) == Action.DELETE ? 1 : 0);
      order.add(adds ? Integer.MIN_VALUE : rank, i);
    }
    order.sort();
    return true;
  }

  /**
   * Propagates the write as planned by {@link #prepare}. {@code key} and {@code path} are argument
   * indexes.
   */
  void emit(Call call, long entry, int key, int path) {
    switch (form) {
      case AS_IT_CAME -> emitVerbatim(call, key);
      case PER_LOCATION -> {
        for (int rank = 0; rank < order.count(); rank++) {
          emitChange(call, entry, key, path, order.index(rank));
        }
      }
      case ENCLOSING_VALUE -> {
        Text value = work.scratch;
        value.truncate(0);
        document.open(entry);
        document.copy(matches.valueOf(enclosing), value);
        if (matches.valueOf(enclosing) == 0) {
          setRoot(call, key, Entry.expireAt(entry), value.address(), value.length());
        } else {
          begin(call, SET, key, 4)
              .argument(paths.address(), paths.length())
              .argument(value.address(), value.length());
        }
      }
    }
  }

  /** Propagates a write that creates or replaces a whole document. */
  void emitDocument(Call call, long entry, int key, boolean hadExpiry) {
    if (call.isReplayed() || work.dialect.isPortable()) {
      emitVerbatim(call, key);
      return;
    }
    if (hadExpiry && Entry.expireAt(entry) == Database.NO_EXPIRY) {
      begin(call, PERSIST, key, 2);
    }
    setRoot(call, key, Entry.expireAt(entry), work.values.address(), work.values.length());
  }

  /**
   * Propagates each key-path-value triplet of JSON.MSET as a JSON.SET. Other commands are
   * propagated unchanged.
   */
  private static void emitVerbatim(Call call, int key) {
    if (Storing.isMset(call)) {
      copyArguments(call, key + 1, key + 3, begin(call, SET, key, 4));
    }
  }

  private void emitChange(Call call, long entry, int key, int path, int change) {
    long text = work.values.address();
    int from = changes.action(change) == Action.ADD ? nameEnd(change) + 1 : changes.from(change);
    int to = changes.to(change);
    switch (changes.action(change)) {
      case DELETE -> at(change, begin(call, DEL, key, 3));
      case TRIM -> at(change, begin(call, TRIM, key, 5)).argument(from).argument(to);
      case REPEAT -> {
        Effects effect =
            begin(call, call.command().nameBytes(), key, 3 + Math.max(0, call.argc() - path - 1));
        copyArguments(call, path + 1, call.argc(), at(change, effect));
      }
      default -> {
        if (changes.action(change) == Action.SET && matches.valueOf(changes.node(change)) == 0) {
          setRoot(call, key, Entry.expireAt(entry), text + from, to - from);
        } else if (hasPointerChars(change)) {
          atPlaceholder(change, begin(call, SET, key, 4)).argument(Placeholder.VALUE);
          at(change, begin(call, SET, key, 4)).argument(text + from, to - (long) from);
          atPlaceholder(change, begin(call, DEL, key, 3));
        } else {
          at(change, begin(call, SET, key, 4)).argument(text + from, to - (long) from);
        }
      }
    }
  }

  /**
   * Propagates a root replacement. The TTL is removed and then restored, because JSON modules
   * differ on whether replacing the root keeps it.
   */
  private static void setRoot(Call call, int key, long expireAt, long text, int bytes) {
    if (expireAt != Database.NO_EXPIRY) {
      begin(call, PERSIST, key, 2);
    }
    begin(call, SET, key, 4).argument(ROOT).argument(text, bytes);
    if (expireAt != Database.NO_EXPIRY) {
      begin(call, PEXPIREAT, key, 3).argument(expireAt);
    }
  }

  private static Effects begin(Call call, byte[] name, int key, int argc) {
    return call.effect(argc).argument(name).argument(call.address(key), call.length(key));
  }

  private Effects at(int change, Effects effect) {
    int from = change == 0 ? 0 : pathEnds.get(change - 1, PLACEHOLDER_END);
    return effect.argument(paths.address() + from, pathEnds.get(change, PATH_END) - (long) from);
  }

  private Effects atPlaceholder(int change, Effects effect) {
    int from = pathEnds.get(change, PATH_END);
    return effect.argument(
        paths.address() + from, pathEnds.get(change, PLACEHOLDER_END) - (long) from);
  }

  private static void copyArguments(Call call, int from, int to, Effects effect) {
    for (int i = from; i < to; i++) {
      effect.argument(call.address(i), call.length(i));
    }
  }

  void clear() {
    document.clear();
    encodedName.clear();
    paths.clear();
    pathEnds.clear();
    order.clear();
  }

  @Override
  public void close() {
    document.close();
    encodedName.close();
    paths.close();
    pathEnds.close();
    order.close();
  }
}
