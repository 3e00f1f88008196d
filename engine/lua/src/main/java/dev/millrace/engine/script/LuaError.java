package dev.millrace.engine.script;

/**
 * An error to raise in Lua once the Java frames have returned; see {@link LuaState}. Script errors
 * are expected, so this exception has no stack trace.
 */
public final class LuaError extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The form in which Lua code receives the error. */
  enum Kind {
    /** A message prefixed with the source position, as from {@code luaL_error}. */
    POSITIONED,
    /** A message without a source position. */
    PLAIN,
    /** A table whose field {@code err} holds the text. */
    TABLE,
    /** An error table for a command's error reply, which the error stats have already counted. */
    REPLIED,
    /** A bad-argument message, as from {@code luaL_argerror}. */
    ARGUMENT,
    /** An error that one of Lua's built-in C functions raises; see {@link LuaError#raisedBy}. */
    NATIVE
  }

  /** Lua's own error for a failed allocation. */
  public static final LuaError NO_MEMORY = plain("not enough memory");

  private final Kind kind;
  private final long detail;

  private LuaError(Kind kind, String text, long detail) {
    super(text, null, false, false);
    this.kind = kind;
    this.detail = detail;
  }

  /** An error prefixed with the source position: {@code user_script:1: text}. */
  public static LuaError positioned(String text) {
    return new LuaError(Kind.POSITIONED, text, 0);
  }

  /** An error without a source position. */
  public static LuaError plain(String text) {
    return new LuaError(Kind.PLAIN, text, 0);
  }

  /** Creates an error that Lua receives as a table, with the text in its {@code err} field. */
  public static LuaError table(String text) {
    return new LuaError(Kind.TABLE, text, 0);
  }

  /**
   * Like {@link #table}, but for the error reply of a command. Such an error has already been
   * counted in INFO errorstats.
   */
  public static LuaError replied(String text) {
    return new LuaError(Kind.REPLIED, text, 0);
  }

  /** Creates a bad-argument error for the argument at {@code index}. */
  public static LuaError argument(int index, String why) {
    return new LuaError(Kind.ARGUMENT, why, index);
  }

  /**
   * Lets the Java replacement of a Lua built-in, such as {@code unpack}, fail with the built-in's
   * own error. Lua will call the built-in with the same arguments, so those arguments must make it
   * fail.
   *
   * @param function the address of the built-in C function
   */
  static LuaError raisedBy(long function) {
    return new LuaError(Kind.NATIVE, "", function);
  }

  Kind kind() {
    return kind;
  }

  /** The argument index for an ARGUMENT error, or the C function's address for a NATIVE error. */
  long detail() {
    return detail;
  }

  /** Whether this is a command's error reply. */
  public boolean isReplied() {
    return kind == Kind.REPLIED;
  }

  /** The text, one char per byte. */
  public String text() {
    String text = getMessage();
    return text == null ? "" : text;
  }
}
