package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Edits;
import dev.millrace.engine.json.document.JsonType;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.document.Order;
import dev.millrace.engine.json.path.Comparisons;
import dev.millrace.engine.json.path.Dialect;
import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.json.path.Matches;
import dev.millrace.engine.json.path.PathParser;
import dev.millrace.engine.json.path.PathSearch;
import dev.millrace.engine.json.path.SavedMatches;
import dev.millrace.engine.json.path.ValkeySearch;
import dev.millrace.engine.json.text.JsonParser;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;

/**
 * The parsers and buffers of the JSON commands, reused from one command to the next.
 *
 * <p>Owned by: executor thread.
 */
final class Workspace implements AutoCloseable {
  static final CommandError NO_KEY =
      CommandError.ofData("ERR could not perform this operation on a key that doesn't exist");
  static final CommandError NO_PATH = CommandError.ofData("ERR Path does not exist");

  private static final CommandError TOO_DEEP = new CommandError("ERR recursion limit exceeded");

  final JsonType type;
  final Budget budget = new Budget();
  final Numbers numbers = new Numbers();
  final Dialect dialect = new Dialect();
  final PathParser path = new PathParser(numbers, dialect);
  final Document document = new Document(budget);
  final Matches matches = new Matches(budget);
  final Comparisons comparisons = new Comparisons(numbers, budget);
  final Results results = new Results(numbers);

  /** The command's JSON arguments in canonical form, and other new text for the document. */
  final Text values = new Text();

  final Edits edits = new Edits(values);
  final Changes changes = new Changes();
  final Propagation propagation = new Propagation(this);
  final Triplets triplets = new Triplets(new SavedMatches(document, matches));
  final SkippedDocuments skipped;

  /**
   * A reusable sort buffer. Writes sort their matches by position; JSON.GET sorts its paths by
   * hash.
   */
  final Order sorted = new Order();

  /** A temporary buffer, valid within one step of a command. */
  final Text scratch = new Text();

  private final JsonParser parser = new JsonParser(numbers, values);
  private final PathSearch search = new PathSearch(document, path, matches, comparisons, budget);
  private final ValkeySearch valkeySearch = new ValkeySearch(document, path, matches, search);
  private int valueDepth;

  Workspace(JsonType type) {
    this.type = type;
    this.skipped = new SkippedDocuments(type);
  }

  /**
   * Wraps a command handler to enforce the per-command work limit and free large buffers
   * afterwards.
   */
  CommandHandler around(CommandHandler handler) {
    return call -> {
      beginDialect(call);
      beginBudget(call);
      try {
        handler.run(call);
      } catch (CommandError error) {
        // With skip-unsupported-types, a failed write may be skipped. JSON.MSET is excluded here,
        // because its handler decides that for each key.
        if (Storing.isMset(call) || !skipped.maySkip(call, 1, error)) {
          throw skipped.withHint(call, error);
        }
        skipped.skip(call, 1);
        call.reply().nullBulk();
      } finally {
        clear();
        triplets.clear();
      }
    };
  }

  void beginDialect(Call call) {
    boolean isReplayedWrite = call.client().isMasterOrInternal() && call.command().isWrite();
    dialect.begin(
        isReplayedWrite ? JsonDialect.of(call.keyspace().sourceFacts()) : JsonDialect.REDIS);
  }

  void beginBudget(Call call) {
    if (call.client().isMasterOrInternal()) {
      budget.removeLimit();
    } else {
      budget.begin();
    }
  }

  /** Forgets the values, edits and results so far. */
  void clear() {
    values.clear();
    valueDepth = 0;
    scratch.clear();
    edits.clear();
    changes.clear();
    propagation.clear();
    skipped.clear();
    sorted.clear();
    document.clear();
    results.clear();
    matches.clear();
    comparisons.clear();
  }

  /** Returns the entry of the JSON document at a key argument, or 0 if the key does not exist. */
  long find(Call call, int key) {
    return checked(call.database().find(call.address(key), call.length(key), call.keyHash(key)));
  }

  long findForWrite(Call call, int key) {
    return checked(
        call.database().findForWrite(call.address(key), call.length(key), call.keyHash(key)));
  }

  private long checked(long entry) {
    if (entry != 0 && !type.isDocument(entry)) {
      throw CommandError.WRONG_TYPE;
    }
    return entry;
  }

  /** Parses a path argument, or uses the default path if the argument is omitted. */
  void parsePath(Call call, int argument) {
    if (argument < call.argc()) {
      path.parse(call.address(argument), call.length(argument));
    } else {
      path.useDefault();
    }
  }

  /** Appends a JSON argument to {@link #values}. */
  void parseValue(Call call, int argument) {
    try {
      valueDepth =
          Math.max(valueDepth, parser.parse(call.address(argument), call.length(argument)));
    } catch (CommandError invalid) {
      throw skipped.unsupportedValue(invalid);
    }
  }

  /** Rejects the command if inserting its values at this depth would exceed the nesting limit. */
  void checkDepth(int depth) {
    if (depth + valueDepth > JsonParser.DEPTH_MAX) {
      throw skipped.unsupportedValue(TOO_DEEP);
    }
  }

  /** Opens a document and raises the command's work limit in proportion to the document's size. */
  void open(long entry) {
    document.open(entry);
    budget.allowFor(document.length());
  }

  /** Finds the matches of the path in the open document, and returns their number. */
  int search() {
    return searchFor(ValkeySearch.Purpose.CHANGE);
  }

  int searchFor(ValkeySearch.Purpose purpose) {
    if (dialect.current() == JsonDialect.VALKEY && !path.isDefinite()) {
      dialect.notPortable();
      valkeySearch.run(purpose);
    } else if (dialect.current() == JsonDialect.UNKNOWN && !path.isDefinite()) {
      valkeySearch.runBoth(purpose);
    } else {
      search.run();
    }
    return matches.count();
  }

  /** Plans to replace the value of a node by {@code [from, to)} of the {@link #values}. */
  void set(int node, int from, int to) {
    int value = matches.valueOf(node);
    edits.replace(value, document.end(value), from, to);
    changes.add(Changes.Action.SET, node, from, to);
  }

  /**
   * Plans to add a member to an object. The member's text must be at the end of {@link #values},
   * preceded by a comma.
   *
   * @param closer the position of the object's closing brace in the document
   * @param comma the position of that comma in {@link #values}
   */
  void addMember(int node, int closer, int comma) {
    edits.append(closer, comma, values.length());
    changes.add(Changes.Action.ADD, node, comma + 1, values.length());
  }

  /** The decoded length of a canonical string, in bytes. */
  int stringLength(long address, int bytes) {
    scratch.clear();
    Strings.decode(address, address + bytes, scratch);
    return scratch.length();
  }

  static CommandError wrongKind(Kind expected) {
    return CommandError.ofData(
        "WRONGTYPE wrong type of path value - expected " + expected.typeName());
  }

  @Override
  public void close() {
    path.close();
    matches.close();
    comparisons.close();
    results.close();
    values.close();
    edits.close();
    changes.close();
    propagation.close();
    sorted.close();
    triplets.close();
    document.close();
    search.close();
    valkeySearch.close();
    scratch.close();
    parser.close();
  }
}
