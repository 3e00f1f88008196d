package dev.millrace.engine.command.generic;

import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.READONLY;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.EntryVisitor;
import org.jspecify.annotations.Nullable;

/**
 * Commands over all keys of a database: KEYS, SCAN, RANDOMKEY, DBSIZE.
 *
 * <p>As in Redis, KEYS takes time proportional to the database size. SCAN does a bounded amount of
 * work.
 *
 * <p>Owned by: executor thread.
 */
final class IterationCommands implements CommandGroup {
  private final Longs found = new Longs();
  private final EntryVisitor addToFound = found::add;
  private final ScanOptions options = new ScanOptions();

  @Override
  public void declare(CommandTable table) {
    table.add(
        declaration("keys", "Returns the keys that match a pattern.")
            .arity(2)
            .flags(READONLY)
            .categories("dangerous")
            .tips("request_policy:all_shards", "nondeterministic_output_order")
            .complexity("O(N) in the number of keys of the database.")
            .arguments(Argument.of("pattern", "pattern"))
            .handledBy(this::keys));
    table.add(
        declaration("scan", "Iterates over the keys with a cursor.")
            .since("2.8.0")
            .arity(-2)
            .flags(READONLY)
            .tips("nondeterministic_output", "request_policy:special")
            .complexity("O(1) per call, O(N) in the number of keys for a whole iteration.")
            .arguments(
                Argument.of("cursor", "integer"),
                Argument.of("pattern", "pattern").after("MATCH").optional(),
                Argument.of("count", "integer").after("COUNT").optional(),
                Argument.of("type", "string").after("TYPE").since("6.0.0").optional())
            .handledBy(this::scan));
    table.add(
        declaration("randomkey", "Returns a random key.")
            .arity(1)
            .flags(READONLY)
            .tips("request_policy:all_shards", "nondeterministic_output")
            .complexity("O(1)")
            .handledBy(this::randomKey));
    table.add(
        declaration("dbsize", "Counts the keys of the database.")
            .group("server")
            .arity(1)
            .flags(READONLY, FAST)
            .tips("request_policy:all_shards", "response_policy:agg_sum")
            .complexity("O(1)")
            .handledBy(IterationCommands::size));
  }

  private static void size(Call call) {
    call.keyspace().recentChanges().readAll();
    call.reply().integer(call.keyspace().visibleSize(call.database()));
  }

  private static Command.Builder declaration(String name, String summary) {
    return Command.named(name)
        .group("generic")
        .since("1.0.0")
        .categories("keyspace")
        .summary(summary);
  }

  private void keys(Call call) {
    long pattern = call.address(1);
    int patternLength = call.length(1);
    boolean everything = GlobPattern.matchesAll(pattern, patternLength);
    Database database = call.database();
    ReplyWriter reply = call.reply();
    long[] matched = {0};
    reply.begin();
    database
        .iteration()
        .forEach(entry -> {
          long key = Entry.keyAddress(entry);
          int length = Entry.keyLength(entry);
          if (everything || GlobPattern.matches(pattern, patternLength, key, length)) {
            reply.bulk(key, length);
            matched[0]++;
          }
        });
    reply.endArray(matched[0]);
  }

  private void scan(Call call) {
    long cursor = ScanOptions.cursor(call, 1);
    options.read(call, 2, true);
    found.clear();
    cursor = call.database().iteration().scan(cursor, options.count(), options.steps(), addToFound);
    String type = options.typeArgument() == 0 ? null : call.text(options.typeArgument());
    ReplyWriter reply = call.reply();
    reply.array(2);
    reply.bulkInteger(cursor);
    reply.begin();
    long shown = 0;
    for (long i = 0; i < found.size(); i++) {
      long entry = found.get(i);
      if (isWanted(call, entry, type)) {
        reply.bulk(Entry.keyAddress(entry), Entry.keyLength(entry));
        shown++;
      }
    }
    reply.endArray(shown);
    call.propagateWithoutMulti();
    found.clear();
  }

  private boolean isWanted(Call call, long entry, @Nullable String type) {
    return options.matches(Entry.keyAddress(entry), Entry.keyLength(entry))
        && (type == null || type.equalsIgnoreCase(call.keyspace().inspection().typeName(entry)));
  }

  private void randomKey(Call call) {
    long entry = call.database().iteration().randomKey();
    call.propagateWithoutMulti();
    if (entry == 0) {
      call.reply().nullBulk();
    } else {
      call.reply().bulk(Entry.keyAddress(entry), Entry.keyLength(entry));
    }
  }
}
