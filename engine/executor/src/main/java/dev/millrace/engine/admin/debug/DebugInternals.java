package dev.millrace.engine.admin.debug;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.value.hash.HashType;
import dev.millrace.engine.value.list.ListType;
import dev.millrace.engine.value.set.SetType;
import dev.millrace.engine.value.sortedset.SortedSetType;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The DEBUG subcommands that show how values and tables are stored. Our hash tables differ from
 * Redis's, so statistics without an equivalent (slots, chains) are omitted.
 *
 * <p>Owned by: executor thread.
 */
final class DebugInternals {
  private static final Logger LOG = LoggerFactory.getLogger(DebugInternals.class);
  private static final CommandError NOT_LISTPACK =
      new CommandError("ERR Not a listpack encoded object.");
  private static final CommandError NO_TABLE =
      new CommandError(
          "ERR The value stored at the specified key is not represented using an hash table");

  private DebugInternals() {}

  /** Implements {@code DEBUG HTSTATS db}. */
  static void database(Call call) {
    long index = call.longArgument(2);
    if (index < 0 || index >= call.keyspace().databases()) {
      throw new CommandError("ERR Out of range database");
    }
    Database database = call.keyspace().database((int) index);
    reply(
        call,
        "[Dictionary HT]\n"
            + table(database.size())
            + "[Expires HT]\n"
            + table(database.expiring()));
  }

  /** Implements {@code DEBUG HTSTATS-KEY key}. */
  static void value(Call call) {
    long entry = entry(call);
    String encoding = call.keyspace().inspection().encodingName(entry);
    if (!encoding.equals("hashtable") && !encoding.equals("skiplist")) {
      throw NO_TABLE;
    }
    long elements =
        switch (call.keyspace().valueType(Entry.type(entry))) {
          case HashType hash -> hash.length(entry);
          case SetType set -> set.size(entry);
          case SortedSetType sorted -> sorted.size(entry);
          case null, default -> throw NO_TABLE;
        };
    reply(call, table(elements));
  }

  private static String table(long elements) {
    return "Hash table 0 stats (main hash table):\n"
        + (elements == 0
            ? "No stats available for empty dictionaries\n"
            : " number of elements: " + elements + "\n");
  }

  private static void reply(Call call, String text) {
    call.reply().verbatim("txt", text.getBytes(StandardCharsets.US_ASCII));
  }

  /** {@code LISTPACK key}: replies as Redis does, but writes the details to the server log. */
  static void listpack(Call call) {
    long entry = entry(call);
    long elements;
    if (!call.keyspace().inspection().encodingName(entry).equals("listpack")) {
      throw NOT_LISTPACK;
    }
    switch (call.keyspace().valueType(Entry.type(entry))) {
      case ListType list -> elements = list.length(entry);
      case SetType set -> elements = set.size(entry);
      case HashType hash -> elements = 2 * hash.length(entry);
      case SortedSetType sorted -> elements = 2 * sorted.size(entry);
      case null, default -> throw NOT_LISTPACK;
    }
    LOG.warn(
        "DEBUG LISTPACK: {} elements in {} bytes, including the key's entry",
        elements,
        call.keyspace().inspection().memoryUsage(entry));
    call.reply().simple("Listpack structure printed on stdout");
  }

  private static long entry(Call call) {
    long hash = call.keyHash(2);
    long entry = call.database().inspect(call.address(2), call.length(2), hash);
    if (entry == 0) {
      throw CommandError.NO_SUCH_KEY;
    }
    return entry;
  }
}
