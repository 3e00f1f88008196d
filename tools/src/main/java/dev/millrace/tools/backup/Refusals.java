package dev.millrace.tools.backup;

import dev.millrace.engine.client.Reply;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The optional requests that a master has refused since the backup connected. They are not sent
 * again for each new base, because operators alert on error replies. Thread-safe.
 */
final class Refusals {
  private final Map<List<String>, Reply> known = new ConcurrentHashMap<>();

  /** Whether an error would recur, unlike BUSY or LOADING. */
  static boolean isLasting(String error) {
    return error.startsWith("ERR") || error.startsWith("NOPERM");
  }

  /** Sends a request, or returns its earlier refusal. */
  Reply request(RespConnection master, String... arguments) throws IOException {
    Reply reply = known.get(List.of(arguments));
    if (reply == null) {
      reply = master.request(arguments);
      if (reply instanceof Reply.Failure error && isLasting(error.text())) {
        known.put(List.of(arguments), reply);
      }
    }
    return reply;
  }
}
