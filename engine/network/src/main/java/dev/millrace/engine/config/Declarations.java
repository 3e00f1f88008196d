package dev.millrace.engine.config;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects directive declarations. A name may have a legacy alias, written as {@code name|alias}.
 */
public final class Declarations {
  static final long INT_MAX = Integer.MAX_VALUE;
  static final long INT_MIN = Integer.MIN_VALUE;
  static final long LONG_MAX = Long.MAX_VALUE;
  static final long MEGA = 1024L * 1024;

  /** Optional properties of a directive. */
  public enum Trait {
    IMMUTABLE,
    HIDDEN,
    PROTECTED,
    FIXED_WHILE_LOADING,
    SENSITIVE,
    NAMES_FILE,
    MANY_ARGUMENTS
  }

  private final List<Directive> all = new ArrayList<>();

  List<Directive> all() {
    return all;
  }

  /** Declares a yes/no directive. */
  public BooleanDirective bool(String names, boolean initial, Trait... traits) {
    return add(new BooleanDirective(name(names), alias(names), initial), traits);
  }

  /** Declares an integer directive. */
  public NumberDirective integer(String names, long initial, long min, long max, Trait... traits) {
    return number(names, NumberDirective.Form.INTEGER, initial, min, max, traits);
  }

  /** Declares a memory size directive, which accepts an optional unit. */
  public NumberDirective memory(String names, long initial, long min, long max, Trait... traits) {
    return number(names, NumberDirective.Form.MEMORY, initial, min, max, traits);
  }

  /** Declares a numeric directive with the given format. */
  public NumberDirective number(
      String names, NumberDirective.Form form, long initial, long min, long max, Trait... traits) {
    return add(new NumberDirective(name(names), alias(names), form, initial, min, max), traits);
  }

  /** Declares an enum directive. */
  public <E extends Enum<E>> ChoiceDirective<E> choice(String names, E initial, Trait... traits) {
    return add(new ChoiceDirective<>(name(names), alias(names), initial), traits);
  }

  /** Declares a free-form string directive. */
  public TextDirective text(String names, String initial, Trait... traits) {
    return add(new TextDirective(name(names), alias(names), initial, null), traits);
  }

  /** Declares a validated string directive. */
  public TextDirective text(
      String names, String initial, TextDirective.Validator validator, Trait... traits) {
    return add(new TextDirective(name(names), alias(names), initial, validator), traits);
  }

  /** Declares a multi-line directive that a plugin reads and writes. */
  public LinesDirective lines(String name, LinesDirective.Reader reader) {
    return add(
        new LinesDirective(name, reader), Trait.IMMUTABLE, Trait.HIDDEN, Trait.MANY_ARGUMENTS);
  }

  <T> ValueDirective<T> value(
      String names, ValueDirective.Format<T> format, T initial, Trait... traits) {
    return add(new ValueDirective<>(name(names), alias(names), format, initial), traits);
  }

  private <D extends Directive> D add(D directive, Trait... traits) {
    for (Trait trait : traits) {
      switch (trait) {
        case IMMUTABLE -> directive.markImmutable();
        case HIDDEN -> directive.markHidden();
        case PROTECTED -> directive.markProtected();
        case FIXED_WHILE_LOADING -> directive.markFixedWhileLoading();
        case SENSITIVE -> directive.markSensitive();
        case NAMES_FILE -> directive.markNamesFile();
        case MANY_ARGUMENTS -> directive.markManyArguments();
      }
    }
    all.add(directive);
    return directive;
  }

  private static String name(String names) {
    int bar = names.indexOf('|');
    return bar < 0 ? names : names.substring(0, bar);
  }

  private static @Nullable String alias(String names) {
    int bar = names.indexOf('|');
    return bar < 0 ? null : names.substring(bar + 1);
  }
}
