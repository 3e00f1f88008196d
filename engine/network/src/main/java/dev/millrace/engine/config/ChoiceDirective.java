package dev.millrace.engine.config;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A directive whose value is an enum constant. A constant is written in lower case with hyphens
 * instead of underscores, unless the enum implements {@link CustomSpelling}.
 *
 * @param <E> the enum
 */
public final class ChoiceDirective<E extends Enum<E>> extends Directive {
  /** An enum that defines its own spelling in the configuration. */
  public interface CustomSpelling {
    /** The constant's spelling in the configuration file. */
    String word();
  }

  private final E[] choices;
  private final E initial;
  private volatile E value;

  ChoiceDirective(String name, @Nullable String alias, E initial) {
    super(name, alias);
    this.choices = initial.getDeclaringClass().getEnumConstants();
    this.initial = initial;
    this.value = initial;
  }

  /** The current value. */
  public E value() {
    return value;
  }

  /** Sets the value programmatically. */
  public void value(E choice) {
    this.value = choice;
  }

  static String word(Enum<?> choice) {
    if (choice instanceof CustomSpelling custom) {
      return custom.word();
    }
    return choice.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  @Override
  void parse(List<String> arguments) throws ConfigException {
    for (E choice : choices) {
      if (word(choice).equalsIgnoreCase(arguments.get(0))) {
        value = choice;
        return;
      }
    }
    throw oneOf(choices);
  }

  static ConfigException oneOf(Enum<?>[] choices) {
    return new ConfigException(
        Arrays.stream(choices)
            .map(ChoiceDirective::word)
            .filter(word -> !OtherVersions.isLaterValue(word))
            .collect(Collectors.joining(", ", "argument(s) must be one of the following: ", "")));
  }

  @Override
  public String text() {
    return word(value);
  }

  @Override
  Object snapshot() {
    return value;
  }

  @Override
  void restore(Object snapshot) {
    value = initial.getDeclaringClass().cast(snapshot);
  }

  @Override
  Object defaultSnapshot() {
    return initial;
  }
}
