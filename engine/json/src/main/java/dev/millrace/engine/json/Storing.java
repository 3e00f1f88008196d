package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.document.Order;
import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.json.path.ValkeySearch;
import dev.millrace.engine.json.text.Precision;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * JSON.SET, JSON.MSET and JSON.MERGE: the commands that can create a key or a member.
 *
 * <p>Owned by: executor thread.
 */
final class Storing {
  private enum Condition {
    ALWAYS,
    IF_ABSENT,
    IF_PRESENT
  }

  private enum Plan {
    NOTHING,
    WHOLE_DOCUMENT,
    WHOLE_DOCUMENT_WITHOUT_EXPIRY,
    EDITS
  }

  private static final byte[] NX = JsonArguments.of("nx");
  private static final byte[] XX = JsonArguments.of("xx");
  private static final byte[] FPHA = JsonArguments.of("fpha");
  private static final byte[] JSON = JsonArguments.of("json");
  private static final byte[] STRING = JsonArguments.of("string");
  private static final CommandError NOT_ROOT =
      CommandError.ofData("ERR new objects must be created at the root");
  private static final CommandError NOT_DEFINITE = CommandError.ofData("ERR wrong static path");
  private static final CommandError NO_ELEMENT =
      CommandError.ofData("ERR array index out of range");
  private static final CommandError NOT_STORED =
      CommandError.ofData("ERR the parent does not exist, or NX or XX does not hold");

  private final Workspace work;
  private final Commit commit;
  private final MergePatch patch;
  private final IntConsumer replace = this::replace;

  Storing(Workspace work, Commit commit) {
    this.work = work;
    this.commit = commit;
    this.patch = new MergePatch(work, commit);
  }

  void set(Call call) {
    Condition condition = Condition.ALWAYS;
    Precision precision = null;
    for (int i = 4; i < call.argc(); i++) {
      if (condition == Condition.ALWAYS && (call.is(i, NX) || call.is(i, XX))) {
        condition = call.is(i, NX) ? Condition.IF_ABSENT : Condition.IF_PRESENT;
      } else if (call.is(i, FPHA) && i + 1 < call.argc()) {
        work.dialect.onlyRedis();
        precision = precision(call.keyword(++i));
      } else {
        work.dialect.onlyRedis();
        requireJsonFormat(call, i++);
      }
    }
    long entry = read(call, 1);
    if (precision != null) {
      precision.shortenArrays(work.values, work.numbers, isFromRelease020(call), work.scratch);
      work.values.truncate(0);
      work.values.append(work.scratch, 0, work.scratch.length());
    }
    store(call, entry, plan(entry, condition), "json.set");
  }

  /**
   * Whether a replayed JSON.MSET or {@code JSON.SET … FPHA} was written by Millrace 0.2.0. Later
   * releases never propagate these two commands, so no version check is needed. Do not call this
   * for other commands.
   */
  private static boolean isFromRelease020(Call call) {
    return call.isReplayed()
        && JsonDialect.of(call.keyspace().sourceFacts()) == JsonDialect.MILLRACE;
  }

  private static Precision precision(String name) {
    for (Precision precision : Precision.values()) {
      if (precision.name().equalsIgnoreCase(name)) {
        return precision;
      }
    }
    throw new CommandError("ERR invalid FPHA type");
  }

  private static void requireJsonFormat(Call call, int i) {
    if (!call.is(i, Retrieval.FORMAT) || i + 1 == call.argc()) {
      throw CommandError.SYNTAX;
    }
    if (!call.is(i + 1, JSON) && !call.is(i + 1, STRING)) {
      throw new CommandError("ERR wrong format");
    }
  }

  /**
   * Parses the path and value arguments that follow a key. Returns the key's entry, or 0 if it is
   * missing.
   */
  private long read(Call call, int key) {
    work.parsePath(call, key + 1);
    work.parseValue(call, key + 2);
    return work.findForWrite(call, key);
  }

  private Plan plan(long entry, Condition condition) {
    if (condition == (entry == 0 ? Condition.IF_PRESENT : Condition.IF_ABSENT)
        && (entry == 0 || work.path.isRoot())) {
      return Plan.NOTHING;
    }
    if (work.path.isRoot()) {
      boolean dropsExpiry =
          hasExpiry(entry) && work.dialect.isValkey("whether a new root keeps the TTL");
      return dropsExpiry ? Plan.WHOLE_DOCUMENT_WITHOUT_EXPIRY : Plan.WHOLE_DOCUMENT;
    }
    if (entry == 0) {
      throw NOT_ROOT;
    }
    work.open(entry);
    boolean isPresent = work.searchFor(ValkeySearch.Purpose.SET) > 0;
    if (!work.path.isDefinite()) {
      // The JSON modules differ if the path can match several values. For $.*.price, valkey-json
      // adds "price" to every matched object that lacks it. It also propagates the write even if
      // nothing matched.
      work.dialect.notPortable();
      JsonDialect dialect = work.dialect.current();
      if (dialect == JsonDialect.VALKEY || (dialect == JsonDialect.UNKNOWN && !isPresent)) {
        return planAsValkey();
      }
    }
    if (condition == (isPresent ? Condition.IF_ABSENT : Condition.IF_PRESENT)) {
      return Plan.NOTHING;
    }
    if (!isPresent) {
      return planNewMember();
    }
    planReplacements();
    return Plan.EDITS;
  }

  private static boolean hasExpiry(long entry) {
    return entry != 0 && Entry.expireAt(entry) != Database.NO_EXPIRY;
  }

  private void planReplacements() {
    boolean hasChildren =
        Kind.of(work.values.at(0)).isContainer()
            && work.values.length() > Removal.EMPTY_CONTAINER_BYTES;
    if (!commit.planOutermost(replace) && hasChildren) {
      work.dialect.refuseValkey("setting a container at matches inside each other");
    }
  }

  /** Plans a JSON.SET replicated from valkey-json, which has already checked NX and XX. */
  private Plan planAsValkey() {
    planReplacements();
    Order sorted = commit.sorted;
    int missing = sorted.rankOf(0);
    if (missing == 0) {
      return Plan.EDITS;
    }
    Text values = work.values;
    int valueEnd = values.length();
    takeLastName();
    checkNewName(valueEnd);
    if (work.changes.count() == 1) {
      // Reproduce a quirk of valkey-json. Suppose that JSON.SET writes to $.*.price, and exactly
      // one object already has a price. That object gets the new price, but the other objects get
      // its old price.
      work.document.copy(sorted.position(missing), values);
    } else {
      values.append(values, 0, valueEnd);
    }
    // Deduplicate the parent objects, because a union of indexes can select an object twice.
    sorted.clear();
    for (int i = 0; i < work.matches.count(); i++) {
      if (work.matches.value(i) == Document.NONE) {
        work.checkDepth(work.matches.depth(i));
        int object = work.matches.parentOf(work.matches.node(i));
        sorted.add(work.matches.valueOf(object), object);
      }
    }
    sorted.sort();
    for (int rank = 0; rank < missing; rank++) {
      if (rank == 0 || sorted.position(rank) != sorted.position(rank - 1)) {
        work.addMember(sorted.index(rank), work.document.end(sorted.position(rank)) - 1, valueEnd);
      }
    }
    return Plan.EDITS;
  }

  private void replace(int match) {
    work.checkDepth(work.matches.depth(match));
    work.set(work.matches.node(match), 0, work.values.length());
  }

  /** Plans to add the member named by the path's last segment. Missing parents are not created. */
  private Plan planNewMember() {
    if (!work.path.isDefinite()) {
      throw NOT_DEFINITE;
    }
    int valueEnd = work.values.length();
    takeLastName();
    work.search();
    return matchesObject() ? planMember(valueEnd) : Plan.NOTHING;
  }

  private boolean matchesObject() {
    return work.matches.count() > 0 && work.document.kind(work.matches.value(0)) == Kind.OBJECT;
  }

  /**
   * Plans to add a member to the matched object. The values buffer holds the value, followed by the
   * name.
   */
  private Plan planMember(int valueEnd) {
    Text values = work.values;
    work.checkDepth(work.matches.depth(0) + 1);
    if (!decodePlaceholder(valueEnd)) {
      checkNewName(valueEnd);
    }
    values.append(values, 0, valueEnd);
    work.addMember(work.matches.node(0), work.document.end(work.matches.value(0)) - 1, valueEnd);
    return Plan.EDITS;
  }

  /**
   * Removes the path's final member name, and appends a comma and that name to the values buffer.
   */
  private void takeLastName() {
    work.values.append(',');
    if (!work.path.takeLastName(work.values)) {
      throw NO_ELEMENT;
    }
  }

  /**
   * Decodes the name of a new {@link Placeholder} member as valkey-json does: {@code a~1b} becomes
   * {@code a/b}. Returns false if the name is unchanged.
   *
   * <p>The next replicated command will set {@code a/b}. In the VALKEY and UNKNOWN dialects, this
   * server refuses to add a name with {@code /} or {@code ~}. Creating {@code a/b} now lets that
   * command succeed, because it only has to replace a value.
   */
  private boolean decodePlaceholder(int valueEnd) {
    Text values = work.values;
    JsonDialect dialect = work.dialect.current();
    if ((dialect != JsonDialect.VALKEY && dialect != JsonDialect.UNKNOWN)
        || !Placeholder.isValue(values, valueEnd)
        || !Placeholder.isEncoded(values, valueEnd, values.length())) {
      return false;
    }
    Text name = work.scratch;
    name.truncate(0);
    Placeholder.decode(values, valueEnd + 1, values.length(), name);
    if (work.document.member(work.matches.value(0), name.address(), name.length())
        != Document.NONE) {
      return false;
    }
    work.dialect.notPortable();
    values.truncate(valueEnd + 1);
    values.append(name, 0, name.length());
    return true;
  }

  private void checkNewName(int from) {
    if (work.values.hasAnyOf(Propagation.POINTER_CHARS, from, work.values.length())) {
      work.dialect.refuseValkey("a new member with / or ~ in its name");
    }
  }

  private void store(Call call, long entry, Plan plan, String event) {
    if (apply(call, entry, 1, plan, event)) {
      call.reply().ok();
    } else if (call.isReplayed()) {
      // The replayed write stored nothing, so this server's data differs from the master's. The
      // write must have succeeded there, because no JSON module propagates a write that replied
      // null.
      throw NOT_STORED;
    } else {
      call.reply().nullBulk();
    }
  }

  private boolean apply(Call call, long entry, int key, Plan plan, String event) {
    if (plan == Plan.EDITS) {
      commit.apply(call, entry, key, key + 1, event);
    } else if (plan != Plan.NOTHING) {
      boolean hadExpiry = hasExpiry(entry);
      long stored =
          work.type.put(
              call.database(),
              call.address(key),
              call.length(key),
              call.keyHash(key),
              work.values.address(),
              work.values.length(),
              plan == Plan.WHOLE_DOCUMENT ? Database.KEEP_EXPIRY : Database.NO_EXPIRY);
      work.propagation.emitDocument(call, stored, key, hadExpiry);
      Commit.announce(call, key, event);
    }
    return plan != Plan.NOTHING;
  }

  void merge(Call call) {
    work.dialect.onlyRedis();
    for (int i = 4; i < call.argc(); i += 2) {
      requireJsonFormat(call, i);
    }
    long entry = read(call, 1);
    if (entry == 0) {
      if (work.path.isRoot()) {
        work.skipped.refuseCreation(call);
      }
      store(call, entry, plan(entry, Condition.ALWAYS), "json.merge");
      return;
    }
    work.open(entry);
    boolean isPresent = work.search() > 0;
    if (isPresent) {
      patch.plan();
    }
    store(call, entry, isPresent ? Plan.EDITS : planNewMember(), "json.merge");
  }

  /**
   * JSON.MSET. Resolves every key-path-value triplet against the unchanged documents, then applies
   * the triplets in order. If an earlier triplet invalidates a later one, the later one is skipped
   * and the reply is null.
   */
  void setMany(Call call) {
    if (call.argc() % 3 != 1) {
      throw JsonArguments.wrongArity(call);
    }
    work.triplets.begin(call);
    for (int key = 1; key < call.argc(); key += 3) {
      work.clear();
      checkOne(call, key);
    }
    // Reset the work budget, because the second pass repeats the work of the first.
    work.beginBudget(call);
    boolean isComplete = true;
    for (int key = 1; key < call.argc(); key += 3) {
      work.clear();
      isComplete &= setOne(call, key);
    }
    if (isComplete) {
      call.reply().ok();
    } else {
      call.reply().nullBulk();
    }
  }

  static boolean isMset(Call call) {
    return call.command().name().equals("json.mset");
  }

  private void checkOne(Call call, int key) {
    try {
      long entry = read(call, key);
      boolean hasPath = !work.path.isRoot();
      Plan plan = plan(entry, Condition.ALWAYS);
      if (plan == Plan.EDITS) {
        work.type.lengthAfter(entry, work.edits);
      }
      // JSON.MSET evaluates all paths before it sets any value, so save the matches now. Writes
      // from valkey-json or Millrace 0.2.0 differ: they evaluate each path just before setting its
      // value.
      if (hasPath && !isFromRelease020(call) && work.dialect.current() != JsonDialect.VALKEY) {
        boolean adds = work.changes.count() > 0 && work.changes.action(0) == Changes.Action.ADD;
        work.triplets.save(call, key, adds || plan == Plan.NOTHING);
      }
    } catch (CommandError error) {
      if (!work.skipped.maySkip(call, key, error)) {
        throw error;
      }
    }
  }

  /** Plans one JSON.MSET triplet whose document may have been changed by an earlier triplet. */
  private Plan planResolved(Call call, long entry, int key) {
    if (work.dialect.current() != JsonDialect.UNKNOWN) {
      return planSaved(entry, key);
    }
    try {
      plan(entry, Condition.ALWAYS);
    } catch (CommandError error) {
      if (error.kind() != CommandError.Kind.DATA) {
        throw error;
      }
    }
    int[] sequential = work.changes.locations(work.matches);
    work.clear();
    Plan plan = planSaved(read(call, key), key);
    if (!Arrays.equals(sequential, work.changes.locations(work.matches))) {
      work.dialect.resolve("a path that depends on an earlier triplet");
    }
    return plan;
  }

  /**
   * Plans one key-path-value triplet of JSON.MSET, using the path matches saved at the start of the
   * command. Earlier triplets may have changed the document since then. As in RedisJSON, a
   * replacement is skipped if the old value is gone. An addition is skipped if the member now
   * exists.
   */
  private Plan planSaved(long entry, int key) {
    work.dialect.notPortable();
    work.open(entry);
    work.triplets.restore(key);
    if (!work.triplets.adds(key)) {
      planReplacements();
      return work.changes.count() > 0 ? Plan.EDITS : Plan.NOTHING;
    }
    int valueEnd = work.values.length();
    takeLastName();
    long name = work.values.address() + valueEnd + 1;
    int bytes = work.values.length() - valueEnd - 1;
    return matchesObject()
            && work.document.member(work.matches.value(0), name, bytes) == Document.NONE
        ? planMember(valueEnd)
        : Plan.NOTHING;
  }

  private boolean setOne(Call call, int key) {
    work.beginDialect(call);
    try {
      long entry = read(call, key);
      boolean isResolved = entry != 0 && work.triplets.isSaved(key);
      Plan plan = isResolved ? planResolved(call, entry, key) : plan(entry, Condition.ALWAYS);
      return apply(call, entry, key, plan, "json.mset");
    } catch (CommandError error) {
      if (work.skipped.maySkip(call, key, error)) {
        work.skipped.skip(call, key);
      } else if (call.client().isMasterOrInternal() && error.kind() != CommandError.Kind.DATA) {
        throw error;
      }
      return false;
    }
  }
}
