package dev.millrace.engine.warmup;

import dev.millrace.engine.client.RequestWriter;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The requests of the warm-up: the common commands of each type, with varied sizes. The variety
 * matters, because the JIT compiler discards code when that first takes a new branch.
 *
 * <p>Owned by: one thread.
 */
final class Requests {
  /** The most that {@link #put} or {@link #putBulk} adds. */
  static final int BYTES_MAX = 48 << 10;

  /** A rate limiter. */
  static final String SCRIPT =
      "local n = redis.call('INCR', KEYS[1])"
          + " if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";

  /**
   * Each line is a kind of request. A semicolon separates commands that are sent together.
   *
   * <pre>
   *   %d  a digit, drawn for each use     %i  an integer     %t  a short text    %S  the script
   *   %k  a key's prefix of any length    %f  a fraction     %v  a value         %H  its SHA-1
   *   %L  a value of up to 20 KB          %D  one of 4 KB
   * </pre>
   */
  private static final List<String> KINDS =
      """
      GET %ks%d%d%d
      GET %ks%d%d%d
      SET %ks%d%d%d %v
      SET %ks%d%d%d %v
      SET %ks%d%d%d %v EX 100
      SET %kc%d%d%d%d%d%d %v EX 3600
      SET %ke%d%d%d%d%d%d %t PX 1%d%d
      SET large%d %L EX 300
      SETEX %ks%d%d%d 100 %v
      SET lock%d%d %t NX PX 50; GET lock%d%d; DEL lock%d%d
      MSET m%d%d%d %t m%d%d%d %i; MGET m%d%d%d m%d%d%d m%d%d%d
      DEL %ks%d%d%d; UNLINK h%d%d%d
      EXISTS %ks%d%d%d; TTL %ks%d%d%d; PING
      INCR n%d%d%d; EXPIRE n%d%d%d 1
      INCRBY n%d%d%d 1%d%d%d; DECR n%d%d%d
      APPEND a%d%d%d %t; PEXPIRE a%d%d%d 200
      HSET h%d%d%d user %i seen 17000%d%d%d%d%d f%d %t; EXPIRE h%d%d%d 3600
      HSET session%d%d%d%d user %i f%d %t; EXPIRE session%d%d%d%d 2
      HSET hash %kf%d%d %v; HDEL hash %kf%d%d; HGET hash %kf%d%d
      HINCRBY h%d%d%d n%d 1%d; HGET h%d%d%d user
      HGETALL h%d%d%d; HMGET h%d%d%d user f%d
      LPUSH l%d %t; RPOP l%d; LLEN l%d
      RPUSH list %v %i; LTRIM list -500 -1; LRANGE list 0 4
      RPUSH q%d %t; LPOP q%d
      SADD t%d%d 1%d%d; SREM t%d%d 1%d%d; SISMEMBER t%d%d 1%d%d
      SADD u%d%d m%d%d; SADD set m%d%d%d%d; SREM set m%d%d%d%d; SISMEMBER set m%d%d%d%d
      ZINCRBY board 1%d %kplayer:%d%d%d%d
      ZINCRBY board 1%d %kplayer:%d%d%d%d
      ZADD board 1 player:%d; ZADD board 1 player:%d%d
      ZINCRBY z%d %d m%d%d%d
      ZADD y%d%d %f m%d%d; ZREM y%d%d m%d%d; ZSCORE board player:%d%d%d%d
      ZADD board %i player:%d%d%d%d; ZREM board player:%d%d%d%d; ZRANGE board 0 4 WITHSCORES
      ZADD w%d%d 17%d%d%d%d%d%d%d%d%d%d%d %t; ZREMRANGEBYSCORE w%d%d 0 1790000000000; ZCARD w%d%d
      XADD x%d MAXLEN ~ 300 * kind click user %i body %t
      XADD events MAXLEN ~ 1500 * f%d %v
      XADD x%d * kind view user %i body %t; XRANGE x%d - + COUNT 2
      PFADD p %d%d%d%d%d%d; SETBIT bits 1%d%d%d%d 1
      PUBLISH channel%d %t
      MULTI; INCR n%d%d%d; SET %ks%d%d%d %t; EXPIRE n%d%d%d 1; EXEC
      EVALSHA %H 1 rate%d%d%d%d 500
      EVALSHA %H 1 %kr%d%d 60000
      EVAL %S 1 rate%d%d%d 50
      """
          .lines()
          .toList();

  /**
   * A hundred of these make values that a snapshot saves in slices, trees of several levels, and
   * tables that are too large for the CPU cache.
   */
  private static final List<String> BULK =
      List.of(
          "ZADD board" + " %d%d%d %kplayer:%d%d%d%d".repeat(100),
          "ZADD board" + " %d%d%d %kplayer:%d%d%d%d".repeat(100),
          "XADD events * body %D; XADD events * body %D; XADD events * body %D",
          "SET b%d%d%d%d%d%d 1 EX 100" + "; SET b%d%d%d%d%d%d 1 EX 100".repeat(119));

  private static final int SIMPLE_KINDS = 5;
  private static final int VARIANTS = 48;
  private static final char DIGIT = '\0';
  private static final List<String> PREFIXES =
      List.of("", "user:0000", "application:module:0000000000000000000000:");

  /** One encoded request, and the positions of its random digits. */
  private record Request(byte[] bytes, int[] digits) {}

  private final SplittableRandom random;
  private final List<List<Request>> variants;
  private final List<Request> bulk;

  Requests(SplittableRandom random) {
    this.random = random;
    variants =
        KINDS.stream()
            .map(kind -> Stream.generate(() -> draw(kind)).limit(VARIANTS).toList())
            .toList();
    bulk = BULK.stream().map(this::draw).toList();
  }

  static byte[] encode(String... arguments) {
    return RequestWriter.encode(StandardCharsets.ISO_8859_1, List.of(arguments));
  }

  /** A single command with a short reply. */
  int simpleKind() {
    return random.nextInt(SIMPLE_KINDS);
  }

  int anyKind() {
    return random.nextInt(variants.size());
  }

  /** Appends one request of a kind. Does not allocate. */
  void put(int kind, ByteBuffer into) {
    put(variants.get(kind).get(random.nextInt(VARIANTS)), into);
  }

  /** Appends requests that add many elements. */
  void putBulk(ByteBuffer into) {
    for (Request request : bulk) {
      put(request, into);
    }
  }

  private void put(Request request, ByteBuffer into) {
    int start = into.position();
    into.put(request.bytes);
    for (int digit : request.digits) {
      into.put(start + digit, (byte) ('0' + random.nextInt(10)));
    }
  }

  private Request draw(String kind) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (String command : kind.split("; ", -1)) {
      List<String> arguments = new ArrayList<>();
      for (String word : command.split(" ", -1)) {
        arguments.add(expand(word));
      }
      out.writeBytes(encode(arguments.toArray(String[]::new)));
    }
    byte[] bytes = out.toByteArray();
    return new Request(
        bytes, IntStream.range(0, bytes.length).filter(i -> bytes[i] == DIGIT).toArray());
  }

  private String expand(String word) {
    return switch (word) {
      case "%i" -> String.valueOf(random.nextLong() >> random.nextInt(Long.SIZE));
      case "%f" -> String.valueOf(random.nextInt(100_000) / 100.0);
      case "%t" -> text(1 + random.nextInt(random.nextInt(20) == 0 ? 150 : 60));
      case "%v" -> random.nextInt(10) == 0 ? expand("%i") : text(anyLength(4, 11));
      case "%L" -> text(2000 + anyLength(8, 15));
      case "%D" -> text(4300);
      case "%S" -> SCRIPT;
      case "%H" -> sha1(SCRIPT);
      default ->
          word.replace("%k", PREFIXES.get(random.nextInt(PREFIXES.size())))
              .replace("%d", String.valueOf(DIGIT));
    };
  }

  /** Short lengths are the most likely. */
  private int anyLength(int bitsMin, int bitsEnd) {
    return random.nextInt(1 << random.nextInt(bitsMin, bitsEnd));
  }

  /** Some texts compress like JSON, and others not at all. */
  private String text(int length) {
    boolean isNoise = random.nextInt(4) == 0;
    StringBuilder text = new StringBuilder();
    while (text.length() < length) {
      if (isNoise) {
        text.append((char) random.nextInt(1, 256));
      } else {
        text.append("{\"id\":").append(random.nextInt(1 << 24)).append(",\"in_stock\":true},");
      }
    }
    return text.substring(0, length);
  }

  private static String sha1(String script) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-1")
                  .digest(script.getBytes(StandardCharsets.US_ASCII)));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-1", e);
    }
  }
}
