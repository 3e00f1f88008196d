package dev.millrace.engine.warmup;

import dev.millrace.engine.warmup.WarmUpClients.Connector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What applications and monitors send: requests that wait for each other's replies, on several
 * connections. They take branches in the code of every request that no pipeline of writes takes.
 *
 * <p>Owned by: one thread.
 */
final class Dialogues implements AutoCloseable {
  /**
   * Each paragraph is a dialogue, and each line a step of the client that its letter names. The
   * commands are written as in {@link Templates}.
   *
   * <pre>
   *   a: …  sends commands, and reads their replies     a&lt;  reads a reply or a message
   *   a> …  only sends them                             a.  disconnects
   * </pre>
   */
  private static final String COMMON =
      """
      a> BRPOP high default low 5
      b> BRPOP high default low 5
      c: LPUSH default %v
      c: MULTI; SADD queues default; LPUSH default %v; EXEC
      a<
      b<
      a: MULTI; ZADD taken %f task%d%d; HSET tasks task%d%d %v; EXEC
      b: MULTI; ZREM taken task%d%d; HDEL tasks task%d%d; SMEMBERS queues; EXEC

      a> BLMOVE ready running LEFT RIGHT 5
      b> BZPOPMIN due 4.5
      d> BLPOP mail 5
      c: RPUSH ready job; ZADD due %f job%d%d; RPUSH mail %v %t
      a<
      b<
      d<
      d: LTRIM mail 0 99; BLPOP mail 5
      a: LREM running 1 job; PERSIST h%d%d%d; TYPE h%d%d%d; HSETNX tasks task%d%d %t

      c: DEL log; XGROUP CREATE log workers $ MKSTREAM
      a> XREADGROUP GROUP workers a COUNT 1 BLOCK 5000 STREAMS log >
      b> XREADGROUP GROUP workers b COUNT 10 BLOCK 5000 NOACK STREAMS log >
      d> XREAD BLOCK 5000 STREAMS log 0-0
      c: XADD log 1700000000000-1 body %v
      a<
      c: XADD log MAXLEN ~ 100 * body %v; XADD log * body %t; XADD log * kind %i
      b<
      d<
      a: XPENDING log workers; XACK log workers 1700000000000-1; XREVRANGE log + - COUNT 1
      a: XREADGROUP GROUP workers a STREAMS log >; XAUTOCLAIM log workers b 0 0; XLEN log

      a: WATCH stock%d balance
      a: GET balance
      a: MULTI
      a: INCRBY balance 1%d
      a: HSET stock%d item%d%d %i
      b: HINCRBYFLOAT stock%d price 0.%d5
      a: EXEC
      a: WATCH balance; HEXISTS stock%d item%d%d; UNWATCH

      a: SUBSCRIBE result
      b: PSUBSCRIBE room#*
      d: SUBSCRIBE result; PSUBSCRIBE room#*; SSUBSCRIBE shard
      c: MULTI; SETEX result%d%d 100 %v; PUBLISH result %v; EXEC
      a<
      d<
      c: PUBLISH room#%d%d %v
      b<
      d<
      c: SPUBLISH shard %t
      d<
      a: PING; UNSUBSCRIBE result
      b: PUNSUBSCRIBE room#*
      d: UNSUBSCRIBE; PUNSUBSCRIBE; SUNSUBSCRIBE shard

      e: GET visitor:%d%d%d
      e: SETEX visitor:%d%d%d 1440 %v
      e.
      e: SELECT 1
      e: GETEX visitor:%d%d EX 100; SETNX visitor:%d%d %t; PTTL visitor:%d%d
      e: QUIT
      e.

      e: HELLO 3
      e: HGETALL h%d%d%d; GET none; ZRANGE board 0 2 WITHSCORES; SMEMBERS t%d%d; SUBSCRIBE news
      c: PUBLISH news %t
      e<
      e: CLIENT SETNAME worker%d; CLIENT ID; SELECT 0; EVALSHA @lock 1 owner%d%d 500 thread%d
      e: CLIENT SETINFO LIB-NAME library; CLIENT SETINFO LIB-VER 1.%d.%d
      e.

      c: EVALSHA @add 3 wait delayed history %J %v; EVALSHA @add 3 wait delayed history %J %t
      a: EVALSHA @take 3 wait active delayed %t; EVALSHA @take 3 wait active delayed %t
      a: EVALSHA @finish 3 active done history %J; EVALSHA @finish 3 active done history %J

      a: EVALSHA @lock 1 owner%d%d 500 thread%d; EVALSHA @cache 2 entries idle entry%d%d %t
      b: FCALL remember 1 memo%d%d %J; FCALL_RO recall 1 memo%d%d; EVAL @@lock 1 owner%d 50 me

      a: SCAN 0 MATCH user:* COUNT 20; SCAN 1%d%d; HSCAN hash 0; SSCAN set %d%d; ZSCAN board %d%d
      b: ZRANGEBYSCORE board -inf (1%d LIMIT 0 5; ZREVRANGE board 0 4; ZRANK board player:%d

      f: INFO; INFO; INFO; INFO replication; INFO; INFO; INFO
      f: CLIENT LIST; DBSIZE; SLOWLOG LEN; ACL LOG; TIME; PING
      """;

  /** These have large replies, or leave a client blocked until its timeout. */
  private static final String RARE =
      """
      f: XRANGE events - + COUNT 100; CONFIG GET maxmemory; SLOWLOG GET 2; CLIENT INFO; ROLE
      g.
      g> BLPOP nothing 0.01
      e> BLPOP nothing 5
      f: PING
      e.
      """;

  private static final int VARIANTS = 12;

  private record Step(char client, char action, Templates.Request requests) {}

  private final Connector connector;
  private final List<List<Step>> common;
  private final List<Step> rare;
  private final Map<Character, DialogueClient> clients = new HashMap<>();
  private final ByteBuffer buffer = ByteBuffer.allocate(Requests.BYTES_MAX);
  private int turn;

  Dialogues(Connector connector, Templates templates) {
    this.connector = connector;
    common = Stream.of(COMMON.split("\n\n")).map(text -> parse(text, templates)).toList();
    rare = parse(RARE, templates);
  }

  private static List<Step> parse(String dialogue, Templates templates) {
    return dialogue
        .lines()
        .map(line ->
            new Step(
                line.charAt(0),
                line.charAt(1),
                templates.draw(line.substring(2).strip(), VARIANTS)))
        .toList();
  }

  /** Runs the common dialogues in turn, one for each call. */
  void runNext() throws IOException {
    run(common.get(turn++ % common.size()));
  }

  void runRare() throws IOException {
    run(rare);
  }

  private void run(List<Step> dialogue) throws IOException {
    for (Step step : dialogue) {
      if (!take(step)) {
        // The real server's settings may refuse a command, for which another client would wait.
        close();
        return;
      }
    }
  }

  /** Returns false after an error reply. */
  private boolean take(Step step) throws IOException {
    DialogueClient client = clients.get(step.client);
    if (step.action == '.') {
      if (client != null) {
        clients.remove(step.client);
        client.close();
      }
      return true;
    }
    if (client == null) {
      client = new DialogueClient(connector.connect());
      clients.put(step.client, client);
    }
    if (step.action == '<') {
      return client.skipReplies(1);
    }
    step.requests.put(buffer.clear());
    client.send(buffer.array(), buffer.position());
    return step.action == '>' || client.skipReplies(step.requests.commands());
  }

  /** Disconnects all clients. The next dialogue connects them again. */
  @Override
  public void close() throws IOException {
    for (DialogueClient client : clients.values()) {
      client.close();
    }
    clients.clear();
  }
}
