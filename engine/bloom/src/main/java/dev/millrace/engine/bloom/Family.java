package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.Trait;
import java.nio.charset.StandardCharsets;

/** The commands of one type: how they are declared, and how they find their key. */
record Family(SketchType type, String prefix, String category, String since, CommandError missing) {
  static final Argument KEY = Argument.key("key");
  static final Argument ITEM = Argument.of("item", "string");

  static Argument integer(String name) {
    return Argument.of(name, "integer");
  }

  static Argument real(String name) {
    return Argument.of(name, "double");
  }

  static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  static CommandError wrongArity(Call call) {
    return new CommandError(
        "ERR wrong number of arguments for '" + call.command().name() + "' command");
  }

  Command.Builder read(String name, int arity, String summary, CommandHandler handler) {
    return named(name, arity, summary, handler)
        .flags(CommandFlag.READONLY)
        .keys(1, 1, 1, "RO", "access");
  }

  Command.Builder fastRead(String name, int arity, String summary, CommandHandler handler) {
    return read(name, arity, summary, handler).flags(CommandFlag.FAST);
  }

  /** Declares a write that needs no memory. */
  Command.Builder removal(String name, int arity, String summary, CommandHandler handler) {
    return named(name, arity, summary, handler)
        .flags(CommandFlag.WRITE)
        .keys(1, 1, 1, "RW", "access", "update", "insert");
  }

  Command.Builder write(String name, int arity, String summary, CommandHandler handler) {
    return removal(name, arity, summary, handler)
        .flags(CommandFlag.DENYOOM)
        .traits(Trait.ALLOCATES_BY_ARGUMENT);
  }

  private Command.Builder named(String name, int arity, String summary, CommandHandler handler) {
    Command.Builder command =
        Command.named(prefix + "." + name)
            .group(prefix)
            .categories(category)
            .since(since)
            .arity(arity)
            .summary(summary)
            .handledBy(handler);
    // Existing ACL rules rely on each BF command being in either @fast or @slow.
    return type instanceof BloomType ? command : command.withoutImpliedSpeed();
  }

  /** The entry at a key, whatever its type, or 0. */
  static long entry(Call call, int key) {
    return call.command().isWrite()
        ? call.database().findForWrite(call.address(key), call.length(key), call.keyHash(key))
        : call.database().find(call.address(key), call.length(key), call.keyHash(key));
  }

  /** The entry at a key, or 0. Throws if it has another type. */
  long find(Call call, int key) {
    long entry = entry(call, key);
    if (entry != 0 && !type.holds(entry)) {
      throw CommandError.WRONG_TYPE;
    }
    return entry;
  }

  /** The head of the value at a key, which must exist. */
  long head(Call call, int key) {
    long entry = find(call, key);
    if (entry == 0) {
      throw missing;
    }
    return SketchType.head(entry);
  }

  /** The head of the value at the first key, which the command is about to change. */
  long headToChange(Call call) {
    long head = head(call, 1);
    call.database().aboutToChange(call.keyHash(1));
    return head;
  }

  /** Records that the first key has changed. */
  static void changed(Call call) {
    call.changed();
    call.keyChanged(1);
  }

  /** Propagates the command's first arguments. */
  static void propagate(Call call, int argc) {
    Effects effect = call.effect(argc).argument(call.command().nameBytes());
    for (int i = 1; i < argc; i++) {
      effect.argument(call.address(i), call.length(i));
    }
  }

  /** Writes one field of an INFO reply. */
  static void field(Call call, String name, long value) {
    call.reply().simple(name);
    call.reply().integer(value);
  }
}
