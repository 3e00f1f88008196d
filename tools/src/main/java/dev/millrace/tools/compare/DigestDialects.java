package dev.millrace.tools.compare;

import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.List;

/**
 * The dialects in which a server can compute DEBUG DIGEST. They differ in the text of scores and in
 * hash fields with a TTL. A stock server has one, and Millrace takes the dialect as an argument.
 *
 * @param all the dialects, beginning with the default
 */
record DigestDialects(List<String> all) {
  private static final String REDIS_7_0 = "redis-7.0";
  private static final String REDIS_7_2 = "redis-7.2";
  private static final String VALKEY = "valkey";

  /**
   * Asks a server.
   *
   * @throws IOException if DEBUG is not allowed
   */
  static DigestDialects of(RespConnection server) throws IOException {
    boolean takesArgument = debugHelp(server).contains("DIGEST [" + REDIS_7_0);
    var info = server.info("server");
    if (takesArgument) {
      return new DigestDialects(List.of(REDIS_7_0, REDIS_7_2, VALKEY));
    }
    if (!info.text("valkey_version").isEmpty()) {
      return new DigestDialects(List.of(VALKEY));
    }
    boolean isOld = info.isMillrace() || info.text("redis_version").matches("([0-6]|7\\.0)\\..*");
    return new DigestDialects(List.of(isOld ? REDIS_7_0 : REDIS_7_2));
  }

  private static String debugHelp(RespConnection server) throws IOException {
    server.send("DEBUG", "HELP");
    try {
      return String.valueOf(server.value());
    } catch (IOException e) {
      throw new IOException(
          "a server other than Millrace can be compared only by DEBUG DIGEST or with --scan, and "
              + e.getMessage(),
          e);
    }
  }

  boolean overlap(DigestDialects other) {
    return all.stream().anyMatch(other.all::contains);
  }

  /** The request for a digest in a dialect that the other server has too, if there is one. */
  String[] requestToMatch(DigestDialects other) {
    String shared = all.stream().filter(other.all::contains).findFirst().orElse(all.getFirst());
    return shared.equals(all.getFirst())
        ? new String[] {"DEBUG", "DIGEST"}
        : new String[] {"DEBUG", "DIGEST", shared};
  }
}
