package dev.millrace.engine.command;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ObjIntConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the keys of a command line by the key specs that its command declares. */
public final class KeyFinder {
  /**
   * A key in a request.
   *
   * @param argument the key's argument index
   * @param flags the key's access flags
   */
  public record Key(int argument, List<String> flags) {}

  public static final CommandError INVALID_ARGUMENTS =
      new CommandError("ERR Invalid arguments specified for command");

  private static final Pattern LEADING_NUMBER =
      Pattern.compile("^[ \\t\\n\\x0B\\f\\r]*([+-]?\\d{1,9})(?!\\d)");

  private static final Pattern COMPARISON = Pattern.compile("(?i)ifd?(eq|ne)");
  private static final List<String> MIGRATED = List.of("RW", "access", "delete");

  private KeyFinder() {}

  /**
   * Returns the keys of a command line.
   *
   * @param request contains the command line
   * @param at index of the command name in the request
   */
  public static List<Key> find(Command command, Request request, int at) {
    if (command.fullName().equals("migrate")) {
      return keysOfMigrate(request, at);
    }
    Command.Keys finder = command.keysOf();
    if (finder != null) {
      return finder.of(request, at);
    }
    List<Key> keys = new ArrayList<>();
    for (KeySpec spec : command.keySpecs()) {
      if (spec.find() == KeySpec.Find.UNKNOWN) {
        int key = command.fullName().equals("sort") ? storeOfSort(spec, request, at) : 0;
        if (key > 0) {
          keys.add(new Key(key, spec.flags()));
        }
        continue;
      }
      if (spec.flags().contains("not_key")) {
        continue;
      }
      int first = first(spec, request, at);
      if (first > 0 && first < request.argc()) {
        int min = command.has(CommandFlag.NO_MANDATORY_KEYS) ? 0 : 1;
        if (spec.find() == KeySpec.Find.KEYNUM && !isCount(request, first, min, spec.step())) {
          if (spec.step() > 1) {
            throw INVALID_ARGUMENTS;
          }
          return findWithLenientCount(request, first, keys);
        }
        add(spec, flags(command, spec, request, at), first, request, keys);
      }
    }
    return keys;
  }

  /** Whether the command always has exactly one key, at {@link Command#firstKey}. */
  public static boolean hasOneKey(Command command) {
    return command.firstKey() > 0
        && command.firstKey() == command.lastKey()
        && command.keySpecs().size() == 1
        && !command.has(CommandFlag.PUBSUB);
  }

  /**
   * Visits the argument index of each key. Keys after an invalid numkeys argument are skipped.
   * Allocates only for SORT, MIGRATE and MILLRACE ONCE, whose keys cannot be found from key specs.
   */
  public static void forEach(Command command, Request request, ObjIntConsumer<Request> visitor) {
    visit(command, request, "not_key", visitor);
  }

  /** Like {@link #forEach}, but skips read-only keys. */
  public static void forEachWritten(
      Command command, Request request, ObjIntConsumer<Request> visitor) {
    visit(command, request, "RO", visitor);
  }

  private static void visit(
      Command command, Request request, String skippedFlag, ObjIntConsumer<Request> visitor) {
    List<KeySpec> specs = command.keySpecs();
    if (specs.isEmpty() || command.has(CommandFlag.PUBSUB)) {
      return;
    }
    if (specs.getLast().find() == KeySpec.Find.UNKNOWN || command.fullName().equals("migrate")) {
      findIfValid(command, request).stream()
          .filter(key -> !key.flags().contains(skippedFlag))
          .forEach(key -> visitor.accept(request, key.argument()));
      return;
    }
    for (int i = 0; i < specs.size(); i++) {
      KeySpec spec = specs.get(i);
      int step = Math.max(1, spec.step());
      int first = first(spec, request, 0);
      if (first <= 0 || first >= request.argc() || spec.flags().contains(skippedFlag)) {
        continue;
      }
      int last = 0;
      if (spec.find() == KeySpec.Find.RANGE) {
        last = Math.min(lastOfRange(spec, first, request), request.argc() - 1);
      } else if (isCount(request, first, 1, step)) {
        last = first + step * (int) Decimal.parse(request.address(first), request.length(first));
        first++;
      }
      for (int key = first; key <= last; key += step) {
        visitor.accept(request, key);
      }
    }
  }

  /**
   * Returns the keys, or an empty list if the key count is invalid (the command will then fail
   * anyway).
   */
  public static List<Key> findIfValid(Command command, Request request) {
    try {
      return find(command, request, 0);
    } catch (CommandError invalid) {
      return List.of();
    }
  }

  /**
   * Returns MIGRATE's keys: either the single key argument or the keys after KEYS. Skips
   * credentials, because a password could be "KEYS".
   */
  private static List<Key> keysOfMigrate(Request request, int at) {
    int first = at + 3;
    int last = Math.min(first, request.argc() - 1);
    for (int i = at + 6; i < request.argc(); i++) {
      String keyword = request.text(i).toLowerCase(Locale.ROOT);
      if (keyword.equals("keys") && request.length(at + 3) == 0) {
        first = i + 1;
        last = request.argc() - 1;
        break;
      }
      i += keyword.equals("auth") ? 1 : keyword.equals("auth2") ? 2 : 0;
    }
    List<Key> keys = new ArrayList<>();
    for (int i = first; i <= last; i++) {
      keys.add(new Key(i, MIGRATED));
    }
    return keys;
  }

  private static int first(KeySpec spec, Request request, int at) {
    if (spec.keyword().isEmpty()) {
      return at + spec.beginIndex();
    }
    boolean backwards = spec.keywordFrom() < 0;
    int from = backwards ? request.argc() + spec.keywordFrom() : at + spec.keywordFrom();
    for (int i = from; backwards ? i > at : i < request.argc(); i += backwards ? -1 : 1) {
      if (isKeyword(request, i, spec.keyword())) {
        return i + 1;
      }
    }
    return 0;
  }

  private static boolean isCount(Request request, int argument, int min, int step) {
    if (!Decimal.isLong(request.address(argument), request.length(argument))) {
      return false;
    }
    long count = Decimal.parse(request.address(argument), request.length(argument));
    return count >= min && count <= (request.argc() - argument - 1) / Math.max(1, step);
  }

  /**
   * Finds the keys of a command whose numkeys argument is invalid. Redis falls back to its legacy
   * key lookup in this case, and this method imitates that lookup. It parses numkeys leniently like
   * C's {@code atoi}, lists the destination key last, and reports no key flags.
   */
  private static List<Key> findWithLenientCount(Request request, int argument, List<Key> before) {
    Matcher number = LEADING_NUMBER.matcher(request.text(argument));
    long count = number.find() ? Long.parseLong(number.group(1)) : 0;
    if (count < 1 || count > request.argc() - argument - 1) {
      throw INVALID_ARGUMENTS;
    }
    List<Key> keys = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      keys.add(new Key(argument + 1 + i, List.of()));
    }
    before.forEach(key -> keys.add(new Key(key.argument(), List.of())));
    return keys;
  }

  private static void add(
      KeySpec spec, List<String> flags, int first, Request request, List<Key> keys) {
    switch (spec.find()) {
      case RANGE -> {
        int last = lastOfRange(spec, first, request);
        for (int i = first; i <= last && i < request.argc(); i += Math.max(1, spec.step())) {
          keys.add(new Key(i, flags));
        }
      }
      case KEYNUM -> {
        long count = Decimal.parse(request.address(first), request.length(first));
        for (int i = 0; i < count; i++) {
          keys.add(new Key(first + 1 + i * Math.max(1, spec.step()), flags));
        }
      }
      case UNKNOWN ->
          throw new IllegalArgumentException("the key positions of this command are unknown");
    }
  }

  private static int lastOfRange(KeySpec spec, int first, Request request) {
    if (spec.lastKey() >= 0) {
      return first + spec.lastKey();
    }
    // A limit of n means that only the first 1/n of the remaining arguments are keys. XREAD has a
    // limit of 2, because its keys are followed by as many IDs.
    return first + (request.argc() - first) / Math.max(1, spec.limit()) + spec.lastKey();
  }

  private static boolean isKeyword(Request request, int argument, String keyword) {
    boolean same = request.length(argument) == keyword.length();
    for (int i = 0; same && i < keyword.length(); i++) {
      same =
          Character.toLowerCase(Memory.getByte(request.address(argument) + i) & 0xff)
              == Character.toLowerCase(keyword.charAt(i));
    }
    return same;
  }

  /** Index of SORT's last STORE destination, or 0. BY and GET patterns are not keys. */
  private static int storeOfSort(KeySpec spec, Request request, int at) {
    int found = 0;
    for (int i = at + 2; spec.flags().contains("update") && i < request.argc(); i++) {
      switch (request.text(i).toLowerCase(Locale.ROOT)) {
        case "limit" -> i += 2;
        case "get", "by" -> i++;
        case "store" -> found = i + 1 < request.argc() ? i + 1 : found;
        default -> {}
      }
    }
    return found;
  }

  /** Resolves key flags that depend on the arguments, as for SET and BITFIELD. */
  private static List<String> flags(Command command, KeySpec spec, Request request, int at) {
    if (!spec.flags().contains("variable_flags")) {
      return spec.flags();
    }
    if (command.fullName().equals("delex")) {
      return List.of(request.argc() > at + 2 ? "RW" : "RM", "delete");
    }
    if (command.fullName().equals("set")) {
      boolean compares = false;
      for (int i = at + 3; i < request.argc(); i++) {
        if (request.text(i).equalsIgnoreCase("get")) {
          return List.of("RW", "access", "update");
        }
        compares |= COMPARISON.matcher(request.text(i, 6)).matches();
      }
      return List.of(compares ? "RW" : "OW", "update");
    }
    if (command.fullName().equals("bitfield")) {
      return onlyReadsFields(request, at)
          ? List.of("RO", "access")
          : List.of("RW", "access", "update");
    }
    return spec.flags().stream().filter(flag -> !flag.equals("variable_flags")).toList();
  }

  private static boolean onlyReadsFields(Request request, int at) {
    for (int i = at + 2; i < request.argc(); ) {
      int left = request.argc() - i - 1;
      if (request.text(i).equalsIgnoreCase("get") && left >= 2) {
        i += 3;
      } else if (request.text(i).equalsIgnoreCase("overflow") && left >= 1) {
        i += 2;
      } else {
        return false;
      }
    }
    return true;
  }
}
