package dev.millrace.engine.warmup;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The requests of a write peak: the common commands of each type, in any order.
 *
 * <p>Owned by: one thread.
 */
final class Requests {
  /** The most that {@link #put} or {@link #putBulk} adds. */
  static final int BYTES_MAX = 48 << 10;

  /** Each line is a kind of request, written as in {@link Templates}. */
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
      EVALSHA @limit 1 rate%d%d%d%d 500
      EVALSHA @limit 1 %kr%d%d 60000
      EVAL @@limit 1 rate%d%d%d 50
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

  private final SplittableRandom random;
  private final List<Templates.Request> kinds;
  private final List<Templates.Request> bulk;

  Requests(SplittableRandom random) {
    this.random = random;
    Templates templates = new Templates(random);
    kinds = KINDS.stream().map(line -> templates.draw(line, VARIANTS)).toList();
    bulk = BULK.stream().map(line -> templates.draw(line, 1)).toList();
  }

  /** A single command with a short reply. */
  int simpleKind() {
    return random.nextInt(SIMPLE_KINDS);
  }

  int anyKind() {
    return random.nextInt(kinds.size());
  }

  /** Appends one request of a kind. Does not allocate. */
  void put(int kind, ByteBuffer into) {
    kinds.get(kind).put(into);
  }

  /** Appends requests that add many elements. */
  void putBulk(ByteBuffer into) {
    for (Templates.Request request : bulk) {
      request.put(into);
    }
  }
}
