package dev.millrace.tools.requests;

import static dev.millrace.tools.requests.RequestDraw.words;

import dev.millrace.engine.command.Command;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** A drawn request, and the way to run it. */
record Step(Command command, List<String> request, Context context) {
  static final String LIBRARY =
      "#!lua name=drawn\nredis.register_function('run', function(_, args) return redis.pcall(unpack(args)) end)";

  enum Context {
    CLIENT,
    TRANSACTION,
    SCRIPT,
    FUNCTION,
    ONCE
  }

  /** The requests to send. The reply to the last one is the step's. */
  List<List<String>> requests(String session, long sequence) {
    return switch (context) {
      case CLIENT -> List.of(request);
      case TRANSACTION -> List.of(words("MULTI"), request, words("EXEC"));
      case SCRIPT -> List.of(after("EVAL return(redis.pcall(unpack(ARGV))) 0"));
      case FUNCTION -> List.of(after("FCALL run 0"));
      case ONCE -> Collections.nCopies(2, after("MILLRACE ONCE " + session + " " + sequence));
    };
  }

  /**
   * A retried ONCE must do what one plain request does on Redis. The lowest count of LREM, which
   * only Redis 7.0 accepts, must do what the next one does.
   */
  Step forRedis() {
    List<String> same = new ArrayList<>(request);
    if (command.name().equals("lrem") && same.indexOf(Long.toString(Long.MIN_VALUE)) == 2) {
      same.set(2, Long.toString(Long.MIN_VALUE + 1));
    }
    return new Step(command, same, context == Context.ONCE ? Context.CLIENT : context);
  }

  private List<String> after(String prefix) {
    return Stream.concat(words(prefix).stream(), request.stream()).toList();
  }

  @Override
  public String toString() {
    return context + " " + String.join(" ", request);
  }
}
