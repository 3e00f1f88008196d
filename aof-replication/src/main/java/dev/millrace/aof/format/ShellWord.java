package dev.millrace.aof.format;

/** Quotes the arguments of a command that a message asks the operator to run. */
public final class ShellWord {
  private ShellWord() {}

  /** Returns the text of a path or name as one word of a POSIX shell. */
  public static String of(Object argument) {
    String text = argument.toString();
    return text.matches("[\\w./@%+=:,-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
