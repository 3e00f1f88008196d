package dev.millrace.engine.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A directive with a structured value, held as one immutable object.
 *
 * @param <T> the value type, which must implement {@code equals}
 */
public final class ValueDirective<T> extends Directive {
  /** How the value is read and written. */
  interface Format<T> {
    /**
     * Parses the directive's arguments into a new value.
     *
     * @param before the value from earlier lines of the same directive in the configuration, which
     *     this line may extend; null if this line starts a new value
     * @param current the current value
     */
    T parse(List<String> arguments, @Nullable T before, T current) throws ConfigException;

    /** Formats the value for CONFIG GET. */
    String text(T value);

    /** Formats the value as configuration file lines. */
    default List<FileLine> lines(String name, T value, T initial) {
      return List.of(new FileLine(name + " " + text(value), !value.equals(initial)));
    }
  }

  private final Format<T> format;
  private final T initial;
  private volatile T value;
  private boolean loading;
  private boolean loaded;

  ValueDirective(String name, @Nullable String alias, Format<T> format, T initial) {
    super(name, alias);
    this.format = format;
    this.initial = initial;
    this.value = initial;
  }

  /** The current value. */
  public T value() {
    return value;
  }

  /** Sets the value programmatically. */
  public void value(T object) {
    this.value = object;
  }

  /**
   * Sets whether the configuration is being loaded. During loading, each line of this directive may
   * add to the value from earlier lines. Afterwards, a new value replaces the old one.
   */
  @Override
  void loading(boolean on) {
    loading = on;
  }

  @Override
  void parse(List<String> arguments) throws ConfigException {
    value = format.parse(arguments, loading && loaded ? value : null, value);
    loaded |= loading;
  }

  @Override
  public String text() {
    return format.text(value);
  }

  @Override
  List<FileLine> fileLines() {
    return format.lines(name(), value, initial);
  }

  @Override
  Object snapshot() {
    return value;
  }

  @Override
  @SuppressWarnings("unchecked") // The argument always comes from snapshot().
  void restore(Object snapshot) {
    value = (T) snapshot;
  }

  @Override
  Object defaultSnapshot() {
    return initial;
  }
}
