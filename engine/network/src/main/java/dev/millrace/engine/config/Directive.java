package dev.millrace.engine.config;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A configuration directive: its names, parsing, formatting and change listener. Subclasses hold
 * the value in a typed volatile field, so a read costs one load and no lookup.
 *
 * <p>Strings hold one byte per char (ISO-8859-1), because a password may contain any bytes.
 *
 * <p>Set by: the startup thread, then the executor thread. Read by: any thread.
 */
public abstract class Directive {
  /** Puts a new value into effect. */
  @FunctionalInterface
  public interface Applier {
    /**
     * Puts the directive's current value into effect. CONFIG SET calls this after it changes the
     * value, and again if it has to restore the old value.
     *
     * @throws ConfigException if the value cannot be applied; the old value is then restored
     */
    void apply() throws ConfigException;
  }

  private final String name;
  private final @Nullable String alias;
  private boolean immutable;
  private boolean hidden;
  private boolean guarded;
  private boolean fixedWhileLoading;
  private boolean sensitive;
  private boolean namesFile;
  private boolean manyArguments;
  private boolean explicit;
  private boolean inapplicable;
  private @Nullable Object inherited;
  private @Nullable Applier applier;

  Directive(String name, @Nullable String alias) {
    this.name = name;
    this.alias = alias;
  }

  /** The canonical name, used when rewriting the file. */
  public final String name() {
    return name;
  }

  /** A legacy name that is also accepted, or null. */
  public final @Nullable String alias() {
    return alias;
  }

  /** True when only the file and the command line may set it. */
  public final boolean isImmutable() {
    return immutable;
  }

  /** Whether CONFIG GET shows the directive only when it is requested by its exact name. */
  public final boolean isHidden() {
    return hidden;
  }

  /** True when CONFIG SET needs {@code enable-protected-configs}. */
  public final boolean isProtected() {
    return guarded;
  }

  /** Whether CONFIG SET is rejected while a dataset is loading. */
  public final boolean isFixedWhileLoading() {
    return fixedWhileLoading;
  }

  /** Whether the value is a secret that must not be logged. */
  public final boolean isSensitive() {
    return sensitive;
  }

  /**
   * Whether the value is a file name. CONFIG SET applies such a directive even if the name is
   * unchanged, because the file's content may have changed.
   */
  public final boolean namesFile() {
    return namesFile;
  }

  /** Whether the directive takes several arguments, which CONFIG SET receives as one string. */
  public final boolean takesManyArguments() {
    return manyArguments;
  }

  /** Sets the callback that applies new values. Call only during startup. */
  public final void onChange(Applier value) {
    this.applier = value;
  }

  final @Nullable Applier applier() {
    return applier;
  }

  /**
   * Runs the {@link #onChange} callback. Call this after setting the value from code, to put the
   * new value into effect.
   */
  public final void applyChange() throws ConfigException {
    if (applier != null) {
      applier.apply();
    }
  }

  final void markImmutable() {
    immutable = true;
  }

  final void markHidden() {
    hidden = true;
  }

  final void markProtected() {
    guarded = true;
  }

  final void markFixedWhileLoading() {
    fixedWhileLoading = true;
  }

  final void markSensitive() {
    sensitive = true;
  }

  final void markNamesFile() {
    namesFile = true;
  }

  final void markManyArguments() {
    manyArguments = true;
  }

  /** Sets the value from its arguments; nothing changes when it throws. */
  final void set(List<String> arguments) throws ConfigException {
    if (!manyArguments && arguments.size() != 1) {
      throw new ConfigException("wrong number of arguments");
    }
    parse(arguments);
  }

  /**
   * Called with true before the configuration file and command line are read, and with false
   * afterwards.
   */
  void loading(boolean on) {}

  abstract void parse(List<String> arguments) throws ConfigException;

  /** The value as returned by CONFIG GET. */
  public abstract String text();

  /** The value as an immutable object, for {@link #restore}. */
  abstract Object snapshot();

  abstract void restore(Object snapshot);

  /** The default value. */
  abstract Object defaultSnapshot();

  /** Whether the directive was set explicitly in the file or on the command line. */
  public final boolean isExplicit() {
    return explicit;
  }

  final void markExplicit() {
    explicit = true;
  }

  /** Records that the value comes from an included file or a module's arguments. */
  final void markInherited() {
    inherited = snapshot();
  }

  /** Whether the value is what a line that CONFIG REWRITE does not edit has set. */
  final boolean isInherited() {
    return snapshot().equals(inherited);
  }

  /** Whether such a line sets another value, so that even the default has to be written. */
  final boolean overridesInherited() {
    return inherited != null && !isInherited();
  }

  /**
   * Whether the directive is inapplicable in this server's mode. CONFIG REWRITE leaves the lines of
   * such a directive untouched.
   */
  final boolean isInapplicable() {
    return inapplicable;
  }

  final void markInapplicable() {
    inapplicable = true;
  }

  /** Whether the value equals the default. */
  public final boolean isDefault() {
    return Objects.equals(snapshot(), defaultSnapshot());
  }

  /** The lines that CONFIG REWRITE writes for the current value. */
  List<FileLine> fileLines() {
    return List.of(new FileLine(name + " " + fileText(), !isDefault()));
  }

  /** The value formatted for the configuration file. */
  String fileText() {
    return text();
  }

  /**
   * A configuration line for CONFIG REWRITE. If the file already has a line for the directive, this
   * line replaces it.
   *
   * @param force whether to append this line if the file has none for the directive
   */
  record FileLine(String text, boolean force) {}
}
