package dev.millrace.engine.command.sortedset;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.ValueTypes;
import dev.millrace.engine.value.sortedset.SortedSetBuilder;
import dev.millrace.engine.value.sortedset.SortedSetCursor;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.BooleanSupplier;

/**
 * Commands that combine sorted sets and sets: ZUNION, ZINTER, ZDIFF, their STORE variants, and
 * ZINTERCARD.
 *
 * <p>Their running time grows with the total input size. Heap allocation is per input key, not per
 * member. Owned by: executor thread.
 */
final class CombinationCommands implements CommandGroup {
  private static final CommandError NOT_WEIGHT =
      new CommandError("ERR weight value is not a float");
  private static final CommandError NEGATIVE_LIMIT =
      new CommandError("ERR LIMIT can't be negative");

  private static final byte[] WEIGHTS = ascii("weights");
  private static final byte[] AGGREGATE = ascii("aggregate");
  private static final byte[] SUM = ascii("sum");
  private static final byte[] MIN = ascii("min");
  private static final byte[] MAX = ascii("max");
  private static final byte[] COUNT = ascii("count");
  private static final byte[] WITHSCORES = ascii("withscores");
  private static final byte[] LIMIT = ascii("limit");

  /** Hashing the members of a listpack takes about as long as this many searches in it. */
  private static final int SEARCHES_PER_HASHING = 16;

  private enum Operation {
    UNION("zunionstore"),
    INTER("zinterstore"),
    DIFF("zdiffstore");

    /** The keyspace event published when the result is stored. */
    final String event;

    Operation(String event) {
      this.event = event;
    }
  }

  private enum Aggregate {
    SUM,
    MIN,
    MAX,
    /** Scores each member with the summed weights of the input sets that contain it. */
    COUNT
  }

  private final SortedSetKeys keys;
  private final ValueTypes types;
  private final SortedSetBuilder result;
  private final SortedSetBuilder excluded;
  private final SortedSetCursor cursor;

  // Arguments of the current command.
  private Source[] sources = {};
  private Aggregate aggregate = Aggregate.SUM;
  private boolean laterOption;
  private boolean withScores;
  private long limit;

  private long common;

  CombinationCommands(SortedSetKeys keys, ValueTypes types) {
    this.keys = keys;
    this.types = types;
    this.result = keys.type.builder();
    this.excluded = keys.type.builder();
    this.cursor = keys.type.cursor();
  }

  private static byte[] ascii(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        CombinationDeclarations.zunion(table.version())
            .handledBy(call -> reply(call, Operation.UNION)));
    table.add(
        CombinationDeclarations.zinter(table.version())
            .handledBy(call -> reply(call, Operation.INTER)));
    table.add(CombinationDeclarations.zdiff().handledBy(call -> reply(call, Operation.DIFF)));
    table.add(
        CombinationDeclarations.zunionstore(table.version())
            .handledBy(call -> store(call, Operation.UNION)));
    table.add(
        CombinationDeclarations.zinterstore(table.version())
            .handledBy(call -> store(call, Operation.INTER)));
    table.add(CombinationDeclarations.zdiffstore().handledBy(call -> store(call, Operation.DIFF)));
    table.add(CombinationDeclarations.zintercard().handledBy(this::countCommon));
  }

  private void reply(Call call, Operation operation) {
    readSources(call, 1);
    readOptions(call, 2 + sources.length, operation != Operation.DIFF, true, false);
    combine(operation);
    ReplyWriter reply = call.reply();
    boolean pairs = withScores && reply.protocol() == 3;
    reply.array(withScores && !pairs ? result.size() * 2 : result.size());
    for (boolean on = result.at(0, cursor); on; on = cursor.next()) {
      if (pairs) {
        reply.array(2);
      }
      Element member = cursor.member();
      reply.bulk(member.address(), member.length());
      if (withScores) {
        reply.doubleValue(cursor.score());
      }
    }
    result.discard();
  }

  private void store(Call call, Operation operation) {
    readSources(call, 2);
    readOptions(call, 3 + sources.length, operation != Operation.DIFF, false, false);
    combine(operation);
    if (laterOption) {
      keys.propagateResult(call, 1, result, cursor);
    }
    keys.store(call, 1, result, operation.event);
  }

  private void countCommon(Call call) {
    readSources(call, 1);
    readOptions(call, 2 + sources.length, false, false, true);
    sortBySize();
    common = 0;
    Source first = sources[0];
    BooleanSupplier enough = () -> limit != 0 && common == limit;
    first.forEachUntil(
        enough,
        (member, score) -> {
          if (!enough.getAsBoolean() && isInOthers(member)) {
            common++;
          }
        });
    sources = new Source[0];
    call.reply().integer(common);
  }

  /** Parses numkeys at the given index and looks up the keys that follow. */
  private void readSources(Call call, int numkeysIndex) {
    long count = call.longArgument(numkeysIndex);
    if (count < 1) {
      throw new CommandError(
          "ERR at least 1 input key is needed for '" + call.command().fullName() + "' command");
    }
    if (count > call.argc() - (numkeysIndex + 1)) {
      throw CommandError.SYNTAX;
    }
    Source[] found = new Source[(int) count];
    for (int i = 0; i < count; i++) {
      int argument = numkeysIndex + 1 + i;
      long entry =
          call.database()
              .find(call.address(argument), call.length(argument), call.keyHash(argument));
      if (entry != 0 && Entry.type(entry) != Entry.ZSET && Entry.type(entry) != Entry.SET) {
        throw CommandError.WRONG_TYPE;
      }
      found[i] = new Source(entry, keys.type, types.sets());
    }
    sources = found;
  }

  private void readOptions(
      Call call, int first, boolean aggregates, boolean replies, boolean counts) {
    aggregate = Aggregate.SUM;
    laterOption = false;
    withScores = false;
    limit = 0;
    int i = first;
    while (i < call.argc()) {
      int remaining = call.argc() - i;
      if (aggregates && remaining > sources.length && call.is(i, WEIGHTS)) {
        for (Source source : sources) {
          source.weight = keys.parseDouble(call, ++i, NOT_WEIGHT);
        }
        i++;
      } else if (aggregates && remaining >= 2 && call.is(i, AGGREGATE)) {
        aggregate = aggregate(call, i + 1);
        laterOption |= aggregate == Aggregate.COUNT;
        i += 2;
      } else if (replies && call.is(i, WITHSCORES)) {
        withScores = true;
        i++;
      } else if (counts && remaining >= 2 && call.is(i, LIMIT)) {
        limit = call.longArgument(i + 1, NEGATIVE_LIMIT);
        if (limit < 0) {
          throw NEGATIVE_LIMIT;
        }
        i += 2;
      } else {
        throw CommandError.SYNTAX;
      }
    }
  }

  private static Aggregate aggregate(Call call, int argument) {
    if (call.is(argument, SUM)) {
      return Aggregate.SUM;
    }
    if (call.is(argument, MIN)) {
      return Aggregate.MIN;
    }
    if (call.is(argument, MAX)) {
      return Aggregate.MAX;
    }
    if (call.is(argument, COUNT) && call.acceptsLaterOptions()) {
      return Aggregate.COUNT;
    }
    throw CommandError.SYNTAX;
  }

  /** Computes and sorts the result, then releases the sources. */
  private void combine(Operation operation) {
    result.begin(operation == Operation.UNION ? sources[0].size : 0);
    switch (operation) {
      case UNION -> {
        // Process the inputs from smallest to largest. The order matters, because adding the scores
        // in another order could round them differently.
        sortBySize();
        for (Source source : sources) {
          source.forEach((member, score) -> addToUnion(member, weighted(score, source)));
        }
      }
      case INTER -> {
        sortBySize();
        Source first = sources[0];
        first.forEach((member, score) -> intersect(member, weighted(score, first)));
      }
      case DIFF -> subtract();
    }
    result.order();
    sources = new Source[0];
  }

  private void sortBySize() {
    Arrays.sort(sources, Comparator.comparingLong(source -> source.size));
  }

  private void addToUnion(Element member, double score) {
    long existing = result.find(member);
    if (existing == 0) {
      result.add(score, member);
    } else {
      result.changeScore(existing, aggregated(result.score(existing), score));
    }
  }

  private void intersect(Element member, double firstScore) {
    double score = firstScore;
    for (int i = 1; i < sources.length; i++) {
      Source source = sources[i];
      if (!source.find(member)) {
        return;
      }
      score = aggregated(score, counted(source.score()) * source.weight);
    }
    result.add(score, member);
  }

  private boolean isInOthers(Element member) {
    for (int i = 1; i < sources.length; i++) {
      if (!sources[i].find(member)) {
        return false;
      }
    }
    return true;
  }

  private void subtract() {
    excluded.begin(0);
    try {
      for (int i = 1; i < sources.length; i++) {
        if (isHashed(sources[i])) {
          sources[i].forEach((member, _) -> exclude(member));
        }
      }
      sources[0].forEach((member, score) -> {
        if (isInNoOther(member)) {
          result.add(score, member);
        }
      });
    } finally {
      excluded.discard();
    }
  }

  private void exclude(Element member) {
    if (excluded.find(member) == 0) {
      excluded.add(0, member);
    }
  }

  /** Whether a source's members go into {@link #excluded}, to avoid quadratic time. */
  private boolean isHashed(Source subtracted) {
    return sources[0].size > SEARCHES_PER_HASHING && subtracted.isListpack();
  }

  private boolean isInNoOther(Element member) {
    if (excluded.size() > 0 && excluded.find(member) != 0) {
      return false;
    }
    for (int i = 1; i < sources.length; i++) {
      if (!isHashed(sources[i]) && sources[i].find(member)) {
        return false;
      }
    }
    return true;
  }

  private double counted(double score) {
    return aggregate == Aggregate.COUNT ? 1 : score;
  }

  /** Multiplies a score by its input's weight. Zero times infinity counts as zero. */
  private double weighted(double score, Source source) {
    double weighted = counted(score) * source.weight;
    return Double.isNaN(weighted) ? 0 : weighted;
  }

  /** Combines two scores according to the AGGREGATE option. The sum of +inf and -inf is zero. */
  private double aggregated(double accumulated, double score) {
    switch (aggregate) {
      case MIN:
        return score < accumulated ? score : accumulated;
      case MAX:
        return score > accumulated ? score : accumulated;
      default:
        double sum = accumulated + score;
        return Double.isNaN(sum) ? 0 : sum;
    }
  }
}
