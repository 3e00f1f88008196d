package dev.millrace.engine.command;

import dev.millrace.engine.protocol.KnownCommand;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of a command: name, arity, flags, key positions, documentation and handler.
 * Dispatch, {@code COMMAND}, {@code COMMAND DOCS}, key extraction and ACL categories all read it,
 * so a new command is added in one place.
 *
 * <p>A container such as CONFIG has subcommands and usually no handler of its own.
 *
 * <p>Immutable once registered in a {@link CommandTable}, except for {@link #statistics()}, which
 * the executor thread owns.
 */
public final class Command implements KnownCommand {
  private final String name;
  private final byte[] nameBytes;
  private final int arity;
  private final Set<CommandFlag> flags;
  private final long flagBits;
  private final long traitBits;
  private final Set<String> categories;
  private final List<KeySpec> keySpecs;
  private final List<String> tips;
  private final String group;
  private final String since;
  private final String summary;
  private final String complexity;
  private final List<Argument> arguments;
  private final Map<String, Command> subcommands;
  private final Command[] subcommandArray;
  private final @Nullable CommandHandler handler;
  private final @Nullable Command parent;
  private final @Nullable FlagResolver flagResolver;
  private final @Nullable Keys keysOf;
  private final @Nullable Preparation preparation;
  private final Predicate<Request> allowedWhileBusy;
  private final CommandStatistics statistics = new CommandStatistics();

  // Flags checked on every dispatch, cached so that each costs one field read.
  private final boolean write;
  private final boolean touchesData;
  private final boolean denyOom;
  private final boolean feedsMonitorFirst;

  /** Whether this command or any of its subcommands has a {@link Preparation}. */
  private final boolean hasPreparation;

  private final int firstKey;
  private final int lastKey;
  private final int step;
  private final int firstCountedKey;
  private final int member;

  private int number = -1;

  /**
   * Determines the flags for one request, for commands whose flags depend on the arguments. For
   * example, a script can declare its own flags.
   */
  @FunctionalInterface
  public interface FlagResolver {
    /**
     * Returns the flags for this request, wrapped in a placeholder command. Returns null if the
     * command's normal flags apply.
     */
    @Nullable Command of(Request request);
  }

  /** Finds the keys of a command that wraps another command. */
  @FunctionalInterface
  public interface Keys {
    /**
     * Returns the request's key arguments, as {@link KeyFinder#find} does.
     *
     * @param at index of the command name in the request
     */
    List<KeyFinder.Key> of(Request request, int at);
  }

  private Command(Builder builder, @Nullable Command parent, Interception interception) {
    this.name = builder.name;
    this.nameBytes = builder.name.getBytes(java.nio.charset.StandardCharsets.US_ASCII);
    this.arity = builder.arity;
    this.flags = Set.copyOf(builder.flags);
    this.flagBits = bitsOf(builder.flags);
    this.traitBits = bitsOf(builder.traits);
    this.keySpecs = List.copyOf(builder.keySpecs);
    this.tips = List.copyOf(builder.tips);
    this.group = builder.group;
    this.since = builder.since;
    this.summary = builder.summary;
    this.complexity = builder.complexity;
    this.arguments = List.copyOf(builder.arguments);
    this.parent = parent;
    this.handler =
        builder.handler == null ? null : interception.around(fullName(), builder.handler);
    this.flagResolver = builder.flagResolver;
    this.keysOf = builder.keysOf;
    this.preparation = builder.preparation;
    this.allowedWhileBusy = builder.allowedWhileBusy;
    this.categories = categoriesOf(builder);
    this.write = flags.contains(CommandFlag.WRITE);
    this.touchesData =
        write || flags.contains(CommandFlag.READONLY) || flags.contains(CommandFlag.MAY_REPLICATE);
    this.denyOom = flags.contains(CommandFlag.DENYOOM);
    this.feedsMonitorFirst = flags.contains(CommandFlag.SKIP_MONITOR);
    KeySpec first = keySpecs.isEmpty() ? null : keySpecs.get(0);
    boolean simple = first != null && first.beginIndex() > 0 && first.find() == KeySpec.Find.RANGE;
    this.firstKey = simple && first != null ? first.beginIndex() : 0;
    this.lastKey =
        !simple || first == null
            ? 0
            : first.lastKey() >= 0 ? first.beginIndex() + first.lastKey() : first.lastKey();
    this.step = simple && first != null ? first.step() : 0;
    boolean counted =
        first != null && first.beginIndex() > 0 && first.find() == KeySpec.Find.KEYNUM;
    this.firstCountedKey = counted && first != null ? first.beginIndex() + 1 : 0;
    this.member = builder.member;
    Map<String, Command> children = new LinkedHashMap<>();
    for (Builder child : builder.subcommands) {
      if (child.group.isEmpty()) {
        child.group = builder.group;
      }
      children.put(child.name, new Command(child, this, interception));
    }
    this.subcommands = java.util.Collections.unmodifiableMap(children);
    this.subcommandArray = children.values().toArray(Command[]::new);
    this.hasPreparation =
        preparation != null || children.values().stream().anyMatch(child -> child.hasPreparation);
  }

  private static Set<String> categoriesOf(Builder builder) {
    Set<String> all = new java.util.LinkedHashSet<>();
    Set<CommandFlag> flags = builder.flags;
    if (flags.contains(CommandFlag.WRITE)) {
      all.add("write");
    }
    if (flags.contains(CommandFlag.READONLY) && !builder.categories.contains("scripting")) {
      all.add("read");
    }
    all.addAll(builder.categories);
    if (flags.contains(CommandFlag.ADMIN)) {
      all.add("admin");
      all.add("dangerous");
    }
    if (flags.contains(CommandFlag.PUBSUB)) {
      all.add("pubsub");
    }
    if (builder.impliesSpeedCategory) {
      all.add(flags.contains(CommandFlag.FAST) ? "fast" : "slow");
    }
    if (flags.contains(CommandFlag.BLOCKING)) {
      all.add("blocking");
    }
    return java.util.Collections.unmodifiableSet(all);
  }

  /**
   * Starts a command declaration. The name must be in lower case. For a subcommand, pass only its
   * own name, such as "get" for CONFIG GET.
   */
  public static Builder named(String name) {
    return new Builder(name);
  }

  /** The lower-case name; for a subcommand, without the container's name. */
  public String name() {
    return name;
  }

  /** The name qualified by the container's name, as in {@code config|get}. */
  public String fullName() {
    return parent == null ? name : parent.name + "|" + name;
  }

  public byte[] nameBytes() {
    return nameBytes;
  }

  /** The zero-based ID within the command table. Each subcommand has its own. */
  public int number() {
    return number;
  }

  /** Assigns IDs to this command and its subcommands; returns the next free ID. */
  int number(int first) {
    number = first;
    int next = first + 1;
    for (Command child : subcommands.values()) {
      next = child.number(next);
    }
    return next;
  }

  /**
   * The argument count, including the command and container names. A negative value -n means at
   * least n.
   */
  public int arity() {
    return arity;
  }

  /** Whether {@code argc} satisfies the arity. */
  public boolean accepts(int argc) {
    return arity >= 0 ? argc == arity : argc >= -arity;
  }

  public Set<CommandFlag> flags() {
    return flags;
  }

  public boolean has(CommandFlag flag) {
    return (flagBits & bitOf(flag)) != 0;
  }

  public boolean has(Trait trait) {
    return (traitBits & bitOf(trait)) != 0;
  }

  private static long bitsOf(Set<? extends Enum<?>> marks) {
    long bits = 0;
    for (Enum<?> mark : marks) {
      bits |= bitOf(mark);
    }
    return bits;
  }

  @SuppressWarnings("EnumOrdinal") // the bits stay in this process, so enum order may change
  private static long bitOf(Enum<?> mark) {
    assert mark.ordinal() < Long.SIZE;
    return 1L << mark.ordinal();
  }

  /** Whether another client may run this request while a script is busy. */
  public boolean isAllowedWhileBusy(Request request) {
    return has(CommandFlag.ALLOW_BUSY) && allowedWhileBusy.test(request);
  }

  /** True for a command that may change the keyspace. */
  public boolean isWrite() {
    return write;
  }

  /** Whether the command reads or may modify the keyspace, directly or through a script. */
  public boolean touchesData() {
    return touchesData;
  }

  /** True for a command refused when memory is over {@code maxmemory}. */
  public boolean deniedWhenOutOfMemory() {
    return denyOom;
  }

  /**
   * Whether this command and the other are rejected in exactly the same server states, such as
   * loading or out of memory.
   */
  public boolean isRefusedLike(Command other) {
    return write == other.write
        && touchesData == other.touchesData
        && denyOom == other.denyOom
        && has(CommandFlag.LOADING) == other.has(CommandFlag.LOADING)
        && has(CommandFlag.NO_ASYNC_LOADING) == other.has(CommandFlag.NO_ASYNC_LOADING)
        && has(Trait.CHANGES_ROLE) == other.has(Trait.CHANGES_ROLE)
        && has(CommandFlag.STALE) == other.has(CommandFlag.STALE);
  }

  /**
   * Returns the command whose flags should be checked for this request. Usually, the result is this
   * command itself. A script can declare its own flags, though: whether it writes, needs memory or
   * may read stale data. For such a script, the result is a placeholder command that carries those
   * flags.
   */
  public Command resolveFlags(Request request) {
    if (flagResolver == null || !accepts(request.argc())) {
      return this;
    }
    Command other = flagResolver.of(request);
    return other == null ? this : other;
  }

  /** Returns the subcommand named by the request, or this command if there is none. */
  public Command resolveSubcommand(Request request) {
    Command child = request.argc() < 2 ? null : subcommand(request);
    return child == null ? this : child;
  }

  /** The subcommand that the request's first argument names, or null. */
  public @Nullable Command subcommand(Request request) {
    for (Command child : subcommandArray) {
      if (request.is(1, child.nameBytes())) {
        return child;
      }
    }
    return null;
  }

  /**
   * The one-time initialization that must finish before the request runs; null for most commands.
   */
  public @Nullable Preparation preparation(Request request) {
    return hasPreparation ? resolveSubcommand(request).preparation : null;
  }

  /** Whether MONITOR shows this command before the commands that it invokes. True for scripts. */
  public boolean feedsMonitorFirst() {
    return feedsMonitorFirst;
  }

  /** ACL categories, without the at sign. */
  public Set<String> categories() {
    return categories;
  }

  public List<KeySpec> keySpecs() {
    return keySpecs;
  }

  /** The custom key finder, used if the key specs are insufficient; null for most commands. */
  @Nullable Keys keysOf() {
    return keysOf;
  }

  public List<String> tips() {
    return tips;
  }

  public String group() {
    return group;
  }

  public String since() {
    return since;
  }

  public String summary() {
    return summary;
  }

  public String complexity() {
    return complexity;
  }

  public List<Argument> arguments() {
    return arguments;
  }

  /** Subcommands by name, in declaration order; empty unless this is a container. */
  public Map<String, Command> subcommands() {
    return subcommands;
  }

  public boolean isContainer() {
    return !subcommands.isEmpty();
  }

  /**
   * The command's handler. It is null for a command that always needs a subcommand, such as CONFIG.
   */
  public @Nullable CommandHandler handler() {
    return handler;
  }

  @Override
  public int firstKey() {
    return firstKey;
  }

  @Override
  public int firstCountedKey() {
    return firstCountedKey;
  }

  @Override
  public int member() {
    return member;
  }

  /**
   * The argument index of the last key in the first key spec, or 0 if there is none. A negative
   * index counts from the end.
   */
  public int lastKey() {
    return lastKey;
  }

  /** The distance between keys in the first key spec. */
  public int step() {
    return step;
  }

  /** Call statistics. Owned by: executor thread. */
  public CommandStatistics statistics() {
    return statistics;
  }

  @Override
  public String toString() {
    return fullName();
  }

  /** Builds a command declaration. */
  public static final class Builder {
    private final String name;
    private int arity;
    private final EnumSet<CommandFlag> flags = EnumSet.noneOf(CommandFlag.class);
    private final EnumSet<Trait> traits = EnumSet.noneOf(Trait.class);
    private final Set<String> categories = new java.util.LinkedHashSet<>();
    private boolean impliesSpeedCategory = true;
    private final List<KeySpec> keySpecs = new ArrayList<>();
    private final List<String> tips = new ArrayList<>();
    private String group = "";
    private String since = "1.0.0";
    private String summary = "";
    private String complexity = "";
    private final List<Argument> arguments = new ArrayList<>();
    private final List<Builder> subcommands = new ArrayList<>();
    private int member;
    private @Nullable CommandHandler handler;
    private @Nullable FlagResolver flagResolver;
    private @Nullable Keys keysOf;
    private @Nullable Preparation preparation;
    private Predicate<Request> allowedWhileBusy = request -> true;

    private Builder(String name) {
      if (!name.equals(name.toLowerCase(Locale.ROOT))) {
        throw new IllegalArgumentException("a command's name is in lower case: " + name);
      }
      this.name = name;
    }

    String name() {
      return name;
    }

    List<Builder> subcommands() {
      return subcommands;
    }

    void without(CommandFlag flag) {
      flags.remove(flag);
    }

    void onlyTips(String... all) {
      tips.clear();
      tips(all);
    }

    public Builder arity(int count) {
      this.arity = count;
      return this;
    }

    public Builder flags(CommandFlag... more) {
      flags.addAll(Arrays.asList(more));
      return this;
    }

    public Builder traits(Trait... more) {
      traits.addAll(Arrays.asList(more));
      return this;
    }

    /**
     * Limits which requests may run while a script is busy. The command must also have {@link
     * CommandFlag#ALLOW_BUSY}.
     */
    public Builder allowedWhileBusy(Predicate<Request> allowed) {
      this.allowedWhileBusy = allowed;
      return this;
    }

    /** Adds ACL categories that the flags do not imply, such as string, keyspace or connection. */
    public Builder categories(String... more) {
      categories.addAll(Arrays.asList(more));
      return this;
    }

    /** Implies neither {@code @fast} nor {@code @slow}, as Redis does for a module's command. */
    public Builder withoutImpliedSpeed() {
      impliesSpeedCategory = false;
      return this;
    }

    /**
     * Declares a key at every {@code step}-th argument from {@code first} to {@code last}. A
     * negative index counts from the end.
     */
    public Builder keys(int first, int last, int step, String... keyFlags) {
      keySpecs.add(KeySpec.range(first, last, step, keyFlags));
      return this;
    }

    public Builder keys(KeySpec spec) {
      keySpecs.add(spec);
      return this;
    }

    /**
     * Declares which argument is the first hash field or set member that the command looks up. The
     * executor uses it to prefetch the member's bucket.
     */
    public Builder member(int position) {
      this.member = position;
      return this;
    }

    public Builder tips(String... more) {
      tips.addAll(Arrays.asList(more));
      return this;
    }

    public Builder group(String value) {
      this.group = value;
      return this;
    }

    public Builder since(String version) {
      this.since = version;
      return this;
    }

    public Builder summary(String text) {
      this.summary = text;
      return this;
    }

    public Builder complexity(String text) {
      this.complexity = text;
      return this;
    }

    public Builder arguments(Argument... list) {
      arguments.addAll(Arrays.asList(list));
      return this;
    }

    public Builder subcommand(Builder child) {
      subcommands.add(child);
      return this;
    }

    public Builder handledBy(CommandHandler work) {
      this.handler = work;
      return this;
    }

    /**
     * Sets a function that finds the command's keys. Use it if key specs cannot describe the key
     * positions, as for MILLRACE ONCE.
     */
    public Builder keysOf(Keys finder) {
      this.keysOf = finder;
      return this;
    }

    /** Makes the command's flags depend on the request; see {@link Command#resolveFlags}. */
    public Builder flagsResolvedBy(FlagResolver resolver) {
      this.flagResolver = resolver;
      return this;
    }

    /** Sets a one-time initialization that must finish before the command runs. */
    public Builder preparedBy(Preparation initialization) {
      this.preparation = initialization;
      return this;
    }

    /** Builds the command and its subcommands. */
    public Command build() {
      return build(Interception.NONE);
    }

    /** Builds the command, wrapping each handler with the given {@link Interception}. */
    Command build(Interception interception) {
      if (subcommands.isEmpty() && handler == null) {
        throw new IllegalStateException(name + " needs a handler or subcommands");
      }
      if (arity == 0) {
        throw new IllegalStateException(name + " has no arity");
      }
      return new Command(this, null, interception);
    }
  }
}
