package dev.millrace.engine.command.once;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The format of a deduplication record: a reply, then the digit of its RESP version. Records are in
 * an ordinary hash that any client can edit, so they are validated when read.
 */
final class Records {
  static final int REPLY_BYTES_MAX = 64 << 10;

  /** Stands for a reply that was too long to record. */
  private static final byte[] TOO_LONG = {'-'};

  private static final Pattern LINE =
      Pattern.compile("(?:([$=*~%])(\\d{1,6})|[$*]-1|:-?\\d+|#[tf]|_|[-+,(][^\\r\\n]*)\\r\\n");
  private static final CommandError CORRUPT =
      CommandError.ofData(
          "ERR the deduplication records of this session are corrupt; the outcome of its commands is unknown");

  private Records() {}

  static byte[] of(ReplyBuffer reply, int protocol) {
    byte[] bytes = reply.chainBytes() > REPLY_BYTES_MAX ? TOO_LONG : reply.chainToArray();
    byte[] record = Arrays.copyOf(bytes, bytes.length + 1);
    record[bytes.length] = (byte) ('0' + protocol);
    return record;
  }

  static boolean isError(byte[] record) {
    return record.length > TOO_LONG.length + 1 && record[0] == '-';
  }

  /** Returns the recorded reply for a client that uses this RESP version. */
  static byte[] reply(byte[] record, int protocol) {
    int recorded = record.length == 0 ? 0 : record[record.length - 1] - '0';
    if (recorded != 2 && recorded != 3) {
      throw CORRUPT;
    }
    byte[] reply = Arrays.copyOf(record, record.length - 1);
    if (Arrays.equals(reply, TOO_LONG)) {
      throw new CommandError(
          "ERR the command was already executed, but its reply was too long to record");
    }
    if (!isOneReply(new String(reply, StandardCharsets.ISO_8859_1))) {
      throw CORRUPT;
    }
    if (recorded != protocol) {
      throw new CommandError(
          "ERR the command was already executed, and its reply is available only in RESP"
              + recorded);
    }
    return reply;
  }

  /** Anything else would make the client pair all later replies with the wrong requests. */
  private static boolean isOneReply(String text) {
    Matcher line = LINE.matcher(text);
    int at = 0;
    for (long missing = 1; missing > 0; missing--) {
      if (!line.region(at, text.length()).lookingAt()) {
        return false;
      }
      at = line.end();
      switch (line.group(1)) {
        case null -> {}
        case "*", "~" -> missing += Long.parseLong(line.group(2));
        case "%" -> missing += 2 * Long.parseLong(line.group(2));
        default -> {
          at += Integer.parseInt(line.group(2)) + 2;
          if (!text.startsWith("\r\n", at - 2)) {
            return false;
          }
        }
      }
    }
    return at == text.length();
  }

  /** Parses the highest sequence number of a session. */
  static long sequence(byte[] digits) {
    try {
      long sequence = Long.parseLong(new String(digits, StandardCharsets.ISO_8859_1));
      if (sequence < 1) {
        throw CORRUPT;
      }
      return sequence;
    } catch (NumberFormatException e) {
      throw CORRUPT;
    }
  }

  /** Copies the reply to an HGET of a record, unless no record can be so long. */
  static byte[] copyOf(ReplyBuffer reply) {
    if (reply.chainBytes() > 2 * REPLY_BYTES_MAX) {
      throw CORRUPT;
    }
    return reply.chainToArray();
  }
}
