package dev.millrace.engine.command;

/**
 * An error reply with Redis's text. A handler throws it before replying or changing anything, and
 * the dispatcher sends it to the client. It has no stack trace because it is a normal outcome, and
 * common errors are preallocated.
 */
public final class CommandError extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * The cause of an error. It determines whether a replica keeps replicating after a write from its
   * master fails (law L5).
   */
  public enum Kind {
    /**
     * The arguments are invalid, or the cause is unknown. If a write from the master fails this
     * way, the replica stops replicating.
     */
    ARGUMENTS,
    /**
     * A key is missing, or has an unexpected type or value. If a write from the master fails this
     * way, the replica keeps replicating.
     */
    DATA,
    /**
     * A setting of this server forbids the command, although another server may accept it. If a
     * write from the master fails this way, the replica stops replicating.
     */
    CONFIGURATION
  }

  public static final CommandError SYNTAX = new CommandError("ERR syntax error");
  public static final CommandError LOADING =
      new CommandError("LOADING Redis is loading the dataset in memory");
  public static final CommandError NOT_AN_INTEGER =
      new CommandError("ERR value is not an integer or out of range");
  public static final CommandError NOT_A_FLOAT = new CommandError("ERR value is not a valid float");
  public static final CommandError WRONG_TYPE =
      ofData("WRONGTYPE Operation against a key holding the wrong kind of value");
  public static final CommandError NO_SUCH_KEY = ofData("ERR no such key");
  public static final CommandError OUT_OF_RANGE = ofData("ERR index out of range");
  public static final CommandError BAD_DATABASE =
      new CommandError(Kind.CONFIGURATION, "ERR DB index is out of range");

  private final Kind kind;

  /**
   * An error that the arguments caused.
   *
   * @param reply code and text, for instance {@code "ERR syntax error"}, without the leading dash
   */
  public CommandError(String reply) {
    this(Kind.ARGUMENTS, reply);
  }

  private CommandError(Kind kind, String reply) {
    super(reply, null, false, false);
    this.kind = kind;
  }

  /** Creates an error that is caused by the stored data rather than by the arguments. */
  public static CommandError ofData(String reply) {
    return new CommandError(Kind.DATA, reply);
  }

  /** An error that a setting of this server, or the selected database, caused. */
  public static CommandError ofConfiguration(String reply) {
    return new CommandError(Kind.CONFIGURATION, reply);
  }

  public Kind kind() {
    return kind;
  }

  /** The reply's text: code and message. */
  public String reply() {
    String message = getMessage();
    assert message != null;
    return message;
  }
}
