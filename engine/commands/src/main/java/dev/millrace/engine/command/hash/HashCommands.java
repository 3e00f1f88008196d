package dev.millrace.engine.command.hash;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.value.hash.HashType;

/**
 * All commands on hashes.
 *
 * <p>Owned by: executor thread.
 */
public final class HashCommands implements CommandGroup {
  private final HashType hashes;

  public HashCommands(HashType hashes) {
    this.hashes = hashes;
  }

  @Override
  public void declare(CommandTable table) {
    table.addAll(
        new FieldCommands(hashes),
        new HashCounterCommands(hashes),
        new WholeHashCommands(hashes),
        new HashSampleCommands(hashes),
        new FieldExpiryCommands(hashes),
        new FieldExchangeCommands(hashes),
        new FieldTimeCommands(hashes));
  }

  /** Starts the declaration of a command whose first argument is a hash key. */
  static Command.Builder onHash(String name, String summary) {
    return Command.named(name).group("hash").categories("hash").summary(summary);
  }

  /** The repeatable field/value argument. */
  static Argument pairs() {
    return Argument.block(
            "field_value", Argument.of("field", "string"), Argument.of("value", "string"))
        .multiple();
  }

  /**
   * Looks up the hash for reading; returns 0 if it is missing.
   *
   * @throws CommandError WRONGTYPE
   */
  static long find(Call call) {
    return require(call.database().find(call.address(1), call.length(1), call.keyHash(1)));
  }

  /**
   * Looks up the hash for writing; returns 0 if it is missing.
   *
   * @throws CommandError WRONGTYPE
   */
  static long findForWrite(Call call) {
    return require(call.database().findForWrite(call.address(1), call.length(1), call.keyHash(1)));
  }

  /**
   * Looks up the hash for writing, and deletes any expired fields named in the arguments ({@link
   * HashType#deleteIfExpired}).
   *
   * @param step distance between field arguments, starting at {@code first}
   */
  static long findForWrite(Call call, HashType hashes, int first, int step) {
    return findForWrite(call, hashes, first, call.argc(), step);
  }

  /**
   * Looks up the hash for writing. Also checks the fields in the arguments {@code [first, end)},
   * and deletes those that have expired.
   */
  static long findForWrite(Call call, HashType hashes, int first, int end, int step) {
    return withoutExpired(call, hashes, findForWrite(call), first, end, step);
  }

  /**
   * Looks up the hash for reading, and deletes any expired fields named from argument 2 on. Returns
   * 0 if there is no hash.
   */
  static long find(Call call, HashType hashes) {
    return withoutExpired(call, hashes, find(call), 2, call.argc(), 1);
  }

  private static long withoutExpired(
      Call call, HashType hashes, long found, int first, int end, int step) {
    if (found == 0 || !Entry.hasExpiringFields(found)) {
      return found;
    }
    long entry = found;
    long hash = call.keyHash(1);
    call.expiredFields().begin(call);
    for (int i = first; entry != 0 && i < end; i += step) {
      entry = hashes.deleteIfExpired(call.database(), entry, hash, call.address(i), call.length(i));
    }
    call.expiredFields().end(call, call.database(), call.address(1), call.length(1), entry == 0);
    return entry;
  }

  private static long require(long entry) {
    if (entry != 0 && Entry.type(entry) != Entry.HASH) {
      throw CommandError.WRONG_TYPE;
    }
    return entry;
  }
}
