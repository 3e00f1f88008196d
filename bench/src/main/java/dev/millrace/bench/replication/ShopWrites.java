package dev.millrace.bench.replication;

import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * Generates the writes of a simulated web shop from a seed. By count, 45 % are JSON sessions of
 * about 620 bytes with an expiry, 35 % are counters, and 20 % are events in capped Redis Streams. A
 * session update changes the cart, page and time, but keeps the random IDs and tokens.
 *
 * <p>Owned by: one thread.
 */
final class ShopWrites {
  private static final String[] SYSTEMS = {
    "Windows NT 10.0; Win64; x64",
    "Macintosh; Intel Mac OS X 10_15_7",
    "Linux; Android 14; Pixel 8",
    "X11; Linux x86_64"
  };
  private static final String[] LOCALES = {
    "de-DE", "en-US", "en-GB", "fr-FR", "es-ES", "ja-JP", "pt-BR", "pl-PL"
  };
  private static final String[] PAGES = {
    "home", "search", "product", "cart", "checkout", "account", "category", "help"
  };
  private static final String[] EVENTS = {
    "view", "view", "view", "click", "click", "add_to_cart", "search", "purchase"
  };
  private static final long START_MILLIS = 1_798_000_000_000L;
  private static final int WRITES_PER_MILLI = 25;
  private static final int BATCH = 256;

  private final int sessions;
  private final SplittableRandom random;
  private long writes;

  ShopWrites(int sessions, long seed) {
    this.sessions = sessions;
    this.random = new SplittableRandom(seed);
  }

  /** Writes until the server's replication stream has grown by at least {@code bytes}. */
  void write(PlainClient client, long bytes) throws IOException {
    long end = Replica.masterOffset(client) + bytes;
    for (long left = bytes; left > 0; left = end - Replica.masterOffset(client)) {
      // Estimate how many commands are still needed, at 1000 bytes each. Real commands are shorter,
      // so the estimate is never too high.
      client.fill(Math.max(BATCH, left / 1000), _ -> next());
    }
  }

  /** Returns the next random write, encoded by {@link PlainClient#command}. */
  String next() {
    int percent = random.nextInt(100);
    if (percent < 45) {
      return session(random.nextInt(sessions));
    }
    if (percent < 60) {
      return PlainClient.command("INCR", "views:product:" + skewed(100_000, 3));
    }
    if (percent < 75) {
      String field = any(PAGES, random) + ":" + any(LOCALES, random);
      return PlainClient.command("HINCRBY", "stats:shop:" + random.nextInt(1024), field, "1");
    }
    if (percent < 80) {
      return PlainClient.command(
          "ZINCRBY", "trending:" + any(LOCALES, random), "1", sku(skewed(5000, 2)));
    }
    String event = "XADD events:" + random.nextInt(16) + " MAXLEN ~ 10000 * id " + uuid(random);
    event += " type " + any(EVENTS, random) + " user " + random.nextInt(1 << 24);
    event += " path " + page() + " ts " + nowMillis() + " ms " + random.nextInt(512);
    return PlainClient.command(event.split(" ", -1));
  }

  /** The SET command for the given session. */
  String session(long number) {
    SplittableRandom own = new SplittableRandom(number);
    String key = "session:" + HexFormat.of().formatHex(bytes(16, own));
    int user = own.nextInt(1 << 24);
    int browser = own.nextInt(118, 140);
    StringBuilder json = new StringBuilder(700);
    json.append("{\"user_id\":").append(user).append(",\"device_id\":\"").append(uuid(own));
    json.append("\",\"email\":\"user").append(user).append("@mail").append(own.nextInt(20));
    json.append(".example\",\"csrf\":\"")
        .append(Base64.getUrlEncoder().encodeToString(bytes(24, own)));
    json.append("\",\"ip\":\"").append(own.nextInt(256));
    for (int i = 0; i < 3; i++) {
      json.append('.').append(own.nextInt(256));
    }
    json.append("\",\"user_agent\":\"Mozilla/5.0 (").append(any(SYSTEMS, own));
    json.append(") AppleWebKit/537.36 (KHTML, like Gecko) Chrome/").append(browser).append(".0.");
    json.append(6000 + browser * 7).append('.').append(browser % 90).append(" Safari/537.36");
    json.append("\",\"locale\":\"").append(any(LOCALES, own)).append("\",\"roles\":[\"customer\"]");
    json.append(",\"created_at\":").append(1_790_000_000_000L + own.nextInt(1 << 24));
    json.append(",\"last_seen\":").append(nowMillis()).append(",\"last_page\":\"").append(page());
    json.append("\",\"experiments\":{\"checkout\":\"").append(own.nextBoolean() ? 'a' : 'b');
    json.append("\",\"ranking\":\"v").append(own.nextInt(4)).append("\"},\"cart\":[");
    for (int left = random.nextInt(4); left > 0; left--) {
      json.append("{\"sku\":\"").append(sku(random.nextInt(1 << 17)));
      json.append("\",\"qty\":").append(random.nextInt(1, 5)).append(",\"price\":");
      json.append(random.nextInt(128)).append('.').append(random.nextInt(10, 74));
      json.append(left > 1 ? "}," : "}");
    }
    return PlainClient.command("SET", key, json.append("]}").toString(), "EX", "86400");
  }

  private long nowMillis() {
    return START_MILLIS + writes++ / WRITES_PER_MILLI;
  }

  private String page() {
    return "/" + any(PAGES, random) + "/" + random.nextInt(1 << 17);
  }

  /** A random number below {@code bound}. A higher power skews it more toward zero. */
  private int skewed(int bound, int power) {
    return (int) (bound * Math.pow(random.nextDouble(), power));
  }

  private static String sku(int number) {
    return "SKU-" + Integer.toString(1_000_000 + number).substring(1);
  }

  private static String uuid(SplittableRandom from) {
    return new UUID(from.nextLong(), from.nextLong()).toString();
  }

  private static byte[] bytes(int count, SplittableRandom from) {
    byte[] bytes = new byte[count];
    from.nextBytes(bytes);
    return bytes;
  }

  private static String any(String[] choices, SplittableRandom from) {
    return choices[from.nextInt(choices.length)];
  }
}
