package dev.millrace.engine.config;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A string directive, such as a path, a name or a password. Empty means not set. */
public final class TextDirective extends Directive {
  /** Validates a new value before it is stored. */
  @FunctionalInterface
  public interface Validator {
    /** Returns the value to store, which may be normalized. */
    String accept(String text) throws ConfigException;
  }

  private final String initial;
  private final @Nullable Validator validator;
  private volatile String raw;
  private volatile String value;

  TextDirective(
      String name, @Nullable String alias, String initial, @Nullable Validator validator) {
    super(name, alias);
    this.initial = initial;
    this.validator = validator;
    this.raw = initial;
    this.value = decode(initial);
  }

  private static String decode(String latin) {
    return new String(latin.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
  }

  /** The current value decoded as UTF-8; empty if not set. */
  public String value() {
    return value;
  }

  /** The current value as raw bytes. */
  public byte[] bytes() {
    return raw.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Whether the value is non-empty. */
  public boolean isSet() {
    return !raw.isEmpty();
  }

  @Override
  void parse(List<String> arguments) throws ConfigException {
    String text = arguments.get(0);
    store(validator == null ? text : validator.accept(text));
  }

  private void store(String text) {
    raw = text;
    value = decode(text);
  }

  @Override
  public String text() {
    return raw;
  }

  @Override
  List<FileLine> fileLines() {
    // An unset value needs a line only to override a default.
    return isSet() || !isDefault() || overridesInherited() ? super.fileLines() : List.of();
  }

  @Override
  String fileText() {
    return ConfigSyntax.quote(raw);
  }

  @Override
  Object snapshot() {
    return raw;
  }

  @Override
  void restore(Object snapshot) {
    store((String) snapshot);
  }

  @Override
  Object defaultSnapshot() {
    return initial;
  }
}
