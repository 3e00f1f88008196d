package dev.millrace.tools.resp;

import java.io.IOException;

/** An error reply from a server. Immutable. */
public final class ErrorReply extends IOException {
  private static final long serialVersionUID = 1;

  private final String text;

  ErrorReply(String text) {
    super("the server replied: " + text);
    this.text = text;
  }

  /** The error text, such as {@code MOVED 3999 127.0.0.1:6381}. */
  public String text() {
    return text;
  }
}
