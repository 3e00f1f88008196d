package dev.millrace.tools;

import dev.millrace.engine.testing.RespClient;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads the replies of a {@link RespClient}. */
public final class Replies {
  private Replies() {}

  /** The elements of an array; throws for any other reply. */
  public static List<?> list(@Nullable Object reply) {
    if (reply instanceof List<?> list) {
      return list;
    }
    throw new IllegalStateException(RespClient.render(reply));
  }

  /** Returns all keys and values of the selected database. All values must be strings. */
  public static Map<String, String> dataset(RespClient client) {
    Map<String, String> data = new TreeMap<>();
    List<?> keys = list(client.call("KEYS", "*"));
    keys.forEach(key -> client.send("GET", key));
    keys.forEach(key -> data.put(RespClient.render(key), RespClient.render(client.read())));
    return data;
  }
}
