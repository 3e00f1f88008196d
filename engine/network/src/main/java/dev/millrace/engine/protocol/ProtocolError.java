package dev.millrace.engine.protocol;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A RESP protocol violation by a client. The preceding commands get their replies, then the error
 * is sent and the connection is closed. The messages match Redis 7.0.
 */
public final class ProtocolError {
  static final ProtocolError BIG_INLINE = withReply("too big inline request");
  static final ProtocolError UNBALANCED_QUOTES = withReply("unbalanced quotes in request");
  static final ProtocolError BIG_COUNT_LINE = withReply("too big mbulk count string");
  static final ProtocolError BIG_LENGTH_LINE = withReply("too big bulk count string");
  static final ProtocolError INLINE_IN_LOG = withReply("unexpected inline command");
  static final ProtocolError INVALID_COUNT = withReply("invalid multibulk length");
  static final ProtocolError INVALID_LENGTH = withReply("invalid bulk length");
  static final ProtocolError UNAUTHENTICATED_COUNT = withReply("unauthenticated multibulk length");
  static final ProtocolError UNAUTHENTICATED_LENGTH = withReply("unauthenticated bulk length");

  /** The query buffer limit was exceeded. As in Redis, the connection closes without a reply. */
  public static final ProtocolError BUFFER_LIMIT =
      new ProtocolError("query buffer limit reached", new byte[0]);

  private final String reason;
  private final byte[] reply;

  private ProtocolError(String reason, byte[] reply) {
    this.reason = reason;
    this.reply = reply;
  }

  private static ProtocolError withReply(String reason) {
    return new ProtocolError(
        reason, ("-ERR Protocol error: " + reason + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
  }

  /** An argument's length line does not start with {@code $}. */
  static ProtocolError expectedDollar(byte got) {
    // An error reply is one line, so show a line break as a space.
    char shown = got == '\r' || got == '\n' ? ' ' : (char) (got & 0xff);
    return withReply("expected '$', got '" + shown + "'");
  }

  /** Whether the client exceeded {@code client-query-buffer-limit}. */
  public boolean isBufferLimit() {
    return this == BUFFER_LIMIT;
  }

  /** The description for the server log. */
  public String reason() {
    return reason;
  }

  /** The whole reply line, CRLF included; null when the connection closes without one. */
  public byte @Nullable [] reply() {
    return reply.length == 0 ? null : reply.clone();
  }

  /** Appends the reply, if there is one. */
  public void writeTo(ReplyWriter out) {
    out.raw(reply);
  }

  @Override
  public String toString() {
    return "Protocol error: " + reason;
  }
}
