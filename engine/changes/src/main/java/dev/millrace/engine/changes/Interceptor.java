package dev.millrace.engine.changes;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stands before the commands for streams, and keeps those that name the changes: their clients wait
 * until {@link Reader} has the answer.
 *
 * <p>Owned by: executor thread.
 */
final class Interceptor {
  private static final byte[] STREAMS = "streams".getBytes(StandardCharsets.US_ASCII);

  private final byte[] name;
  private @Nullable Clients clients;
  private @Nullable Reader reader;
  private LongSupplier offset = () -> 0;

  /** What is to be done with a command that names the changes. */
  @FunctionalInterface
  private interface Use {
    void of(Call call);
  }

  Interceptor(byte[] name) {
    this.name = name;
  }

  /** Says who answers; before that no client is served. */
  void serve(Clients all, LongSupplier streamOffset, Reader answering) {
    clients = all;
    offset = streamOffset;
    reader = answering;
  }

  /** The handler from now on, for commands for streams. */
  CommandHandler around(String command, CommandHandler handler) {
    return switch (command) {
      case "xread", "xreadgroup" ->
          call -> {
            if (!namesAmongStreams(call)) {
              handler.run(call);
            } else {
              ask(call);
            }
          };
      case "xrange", "xrevrange", "xack", "xpending", "xclaim", "xautoclaim" ->
          where(1, this::ask, handler);
      case "xgroup|create",
          "xgroup|createconsumer",
          "xgroup|delconsumer",
          "xgroup|destroy",
          "xgroup|setid",
          "xinfo|consumers",
          "xinfo|groups" ->
          where(2, this::ask, handler);
      case "xlen" -> where(1, this::refuseToCount, handler);
      case "xinfo|stream" -> where(2, this::refuseToCount, handler);
      case "xadd", "xdel", "xsetid", "xtrim" -> where(1, this::refuseToWrite, handler);
      default -> handler;
    };
  }

  private CommandHandler where(int key, Use use, CommandHandler otherwise) {
    return call -> {
      if (isName(call, key)) {
        use.of(call);
      } else {
        otherwise.run(call);
      }
    };
  }

  private boolean isName(Call call, int argument) {
    return Memory.equalAscii(call.address(argument), call.length(argument), name);
  }

  private boolean namesAmongStreams(Call call) {
    int first = 1;
    while (first < call.argc() && !call.is(first, STREAMS)) {
      first++;
    }
    first++;
    int streams = (call.argc() - first) / 2;
    for (int i = first; i < first + streams; i++) {
      if (isName(call, i)) {
        if (streams > 1) {
          throw new CommandError("ERR " + shown() + " cannot be read together with other streams");
        }
        return true;
      }
    }
    return false;
  }

  private String shown() {
    return "'" + new String(name, StandardCharsets.ISO_8859_1) + "' (change-stream-key)";
  }

  private void refuseToWrite(Call call) {
    throw new CommandError("ERR " + shown() + " is a view of the AOF and is read-only");
  }

  private void refuseToCount(Call call) {
    throw new CommandError(
        "ERR "
            + shown()
            + " is generated from the AOF on demand, so its length is unknown; see INFO changes");
  }

  private void ask(Call call) {
    Client client = call.client();
    if (client.mayNotBlock()) {
      throw new CommandError(
          "ERR " + shown() + " is read from disk and cannot be used in a transaction or a script");
    }
    List<byte[]> words = new ArrayList<>(call.argc());
    // It may have been renamed.
    words.add(Words.bytes(call.command().fullName().split("\\|")[0]));
    for (int i = 1; i < call.argc(); i++) {
      words.add(call.request().bytes(i));
    }
    Question question =
        new Question(
            Objects.requireNonNull(clients),
            client,
            Words.since(offset.getAsLong(), words),
            call.command().isWrite());
    question.begin();
    Objects.requireNonNull(reader).ask(question);
  }
}
