package dev.millrace.engine.integration.compatibility;

import static org.junit.jupiter.api.Named.named;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Tests commands whose behavior changed after Redis 7.0. The tests tagged "long" run the same
 * transcripts against Redis 8.8, to validate the expected replies.
 */
@Timeout(60)
@Tag("server")
class ChangedCommandsTest {
  static final List<Named<String>> TRANSCRIPTS =
      List.of(
          named(
              "tracking follows the keys that a script reads",
              """
              1 HELLO 3
              1 CLIENT TRACKING ON
              1 EVAL_RO return(redis.call('get',ARGV[1])) 1 named read
              1 EVAL redis.call('set','written',1) 1 written
              0 MSET named 1 written 2 read 1
              1 => [invalidate, [read]]
              1 EVAL redis.call('get','own');redis.call('set','own',1);return(7) 0 => 7
              1 => [invalidate, [own]]
              0 FUNCTION LOAD #!lua\tname=l\\nredis.register_function('f',function()redis.call('mget','f')end)
              1 FCALL f 1 named
              0 MSET named 2 f 1
              1 => [invalidate, [f]]
              1 CLIENT TRACKING OFF => OK
              1 CLIENT TRACKING ON OPTIN
              1 CLIENT CACHING YES
              1 EVAL redis.call('get','a');redis.call('get','b') 0
              1 EVAL redis.call('get','c') 0
              0 MSET c 1 a 1 b 1
              1 => [invalidate, [a]]
              1 => [invalidate, [b]]
              1 PING => PONG
              """),
          named(
              "a timeout that would overflow is refused",
              """
              0 WAIT 0 9223372036854775807 => -ERR timeout is out of range
              0 WAITAOF 0 0 9223372036854775807 => -ERR timeout is out of range
              """),
          named(
              "a woken reader of streams is answered from all that are ready",
              """
              0 XGROUP CREATE a g $ MKSTREAM
              0 XGROUP CREATE b g $ MKSTREAM
              0 XGROUP CREATE c g $ MKSTREAM
              1 XREAD BLOCK 0 STREAMS a b c $ $ $ => blocks
              2 XREADGROUP GROUP g x BLOCK 0 STREAMS a b c > > > => blocks
              0 MULTI
              0 XADD c 1-1 f v
              0 XADD a 2-1 f v
              0 EXEC
              1 => [[a, [[2-1, [f, v]]]], [c, [[1-1, [f, v]]]]]
              2 => [[a, [[2-1, [f, v]]]], [c, [[1-1, [f, v]]]]]
              1 XREAD BLOCK 0 STREAMS a b $ $ => blocks
              2 XREADGROUP GROUP g x BLOCK 0 STREAMS a b > > => blocks
              0 MULTI
              0 XADD a 3-1 f v
              0 SET b text
              0 EXEC
              1 => ~^-WRONGTYPE
              2 => ~^-WRONGTYPE
              0 XPENDING a g => [1, 2-1, 2-1, [[x, 1]]]
              1 XREAD BLOCK 0 STREAMS d + => blocks
              2 XREADGROUP GROUP g x BLOCK 0 STREAMS c > => blocks
              0 EVAL redis.call('xadd','c',5,'f','v');redis.call('xdel','c',5) 0
              0 EVAL redis.call('xadd','d',1,'f','v');redis.call('xadd','d',2,'f','v') 0
              0 XADD c 6-1 f v
              1 => [[d, [[2-0, [f, v]]]]]
              2 => [[c, [[6-1, [f, v]]]]]
              """),
          named(
              "ACL LOAD disconnects only deleted users and subscribers of lost channels",
              """
              acl-file user same on nopass ~* +@all;user less on nopass ~* &* +@all;user gone on nopass +@all
              0 ACL LOAD
              1 AUTH same x
              1 BLPOP l 0 => blocks
              2 AUTH less x
              3 AUTH less x
              3 SUBSCRIBE kept
              4 AUTH less x
              4 SUBSCRIBE lost
              5 AUTH gone x
              6 AUTH gone x
              acl-file # a comment;user same on nopass ~* +@all;  #another;user less on nopass ~* &kept +@all -get
              6 ACL LOAD => OK
              6 => closed
              5 => closed
              4 => closed
              2 GET k => -NOPERM User less has no permissions to run the 'get' command
              0 PUBLISH kept m => 1
              3 => [message, kept, m]
              0 RPUSH l a
              1 => [l, a]
              acl-file user same on nopass;bad
              0 ACL LOAD => ~ACL rules was performed$
              1 PING => PONG
              """),
          named(
              "a revoked permission reaches blocked, paused, queueing and subscribed clients",
              """
              0 ACL SETUSER u on nopass ~* &* +@all
              1 AUTH u x
              1 BLPOP l 0 => blocks
              2 BLPOP l 0 => blocks
              0 ACL SETUSER u -blpop
              0 RPUSH l a
              1 => -NOPERM User u has no permissions to run the 'blpop' command
              2 => [l, a]
              0 INFO commandstats => ~blpop:calls=1,.*rejected_calls=1,failed_calls=0
              0 ACL LOG => ~reason, command, context, toplevel, object, blpop
              1 XREAD BLOCK 0 STREAMS s $ => blocks
              0 ACL SETUSER u resetkeys ~k
              0 XADD s 1-1 a b
              1 => -NOPERM No permissions to access a key
              0 CLIENT PAUSE 50000 WRITE
              1 SET k v => blocks
              0 ACL SETUSER u -set
              0 CLIENT UNPAUSE
              1 => -NOPERM User u has no permissions to run the 'set' command
              1 MULTI
              1 INCR k
              0 ACL SETUSER u -incr
              1 EXEC => ~^\\[-NOPERM ACLs rules changed
              1 HELLO 3
              1 SUBSCRIBE c
              1 ACL SETUSER u resetchannels => OK
              1 => closed
              """),
          named(
              "a blocked command runs as if it had just arrived",
              """
              1 BLPOP a b 0 => blocks
              0 INFO commandstats => ~^(?![\\s\\S]*blpop)
              0 EVAL redis.call('rpush','b',1);redis.call('rpush','a',2) 0
              1 => [a, 2]
              1 BLPOP a 0.001 => (nil)
              0 INFO commandstats => ~blpop:calls=2,
              1 BZPOPMIN y z 0 => blocks
              0 EVAL redis.call('zadd','z',1,'m');redis.call('zadd','y',2,'n') 0
              1 => [y, n, 2]
              1 BLMOVE from to LEFT LEFT 0 => blocks
              0 CONFIG SET maxmemory 1
              0 RENAME b from
              1 => ~^-OOM
              0 CONFIG SET maxmemory 0
              1 BLPOP q 0 => blocks
              0 MULTI
              0 RPUSH q a
              0 CONFIG SET min-replicas-to-write 1
              0 EXEC
              1 => -NOREPLICAS Not enough good replicas to write.
              0 LLEN q => 1
              """),
          named(
              "ACL rules are shown as they were given",
              """
              0 ACL SETUSER n
              0 ACL LIST => [user default on nopass sanitize-payload ~* &* +@all, user n off sanitize-payload resetchannels -@all]
              0 ACL SETUSER n +GET +set -get +@hash -hget +@read +@hash
              0 ACL GETUSER n => ~commands, -@all \\+set -get -hget \\+@read \\+@hash,
              0 ACL SETUSER n +@all -config|set +config -client +client|id -select +select|0 (+@read -get +get)
              0 ACL SAVE
              0 ACL LOAD
              0 ACL LIST => ~\\+@all \\+config -client \\+client\\|id -select \\+select\\|0 \\(resetchannels -@all \\+@read \\+get\\)
              0 ACL CAT => ~string, array, bitmap
              0 CONFIG SET slowlog-log-slower-than 0
              0 ACL GETUSER n
              0 ACL DELUSER n
              0 SLOWLOG GET 2 => ~DELUSER, \\(redacted\\).*GETUSER, \\(redacted\\)
              """),
          named(
              "a user who may only write a hash cannot read its fields",
              """
              0 ACL SETUSER w on nopass +@all %W~*
              1 AUTH w x
              1 HSETEX h FIELDS 1 a secret => 1
              1 HGETEX h FIELDS 1 a => -NOPERM No permissions to access a key
              1 HGETDEL h FIELDS 1 a => -NOPERM No permissions to access a key
              """),
          named(
              "a client gets its own message after the reply",
              """
              1 HELLO 3
              1 SUBSCRIBE c
              1 PUBLISH c m => 1
              1 => [message, c, m]
              1 MULTI
              1 PUBLISH c n
              1 PING
              1 EXEC => [1, PONG]
              1 => [message, c, n]
              1 EVAL return(redis.call('publish','c','o')) 0 => 1
              1 => [message, c, o]
              0 CONFIG SET notify-keyspace-events El
              1 SUBSCRIBE __keyevent@0__:rpush
              1 RPUSH l a => 1
              1 => [message, __keyevent@0__:rpush, l]
              """),
          named(
              "a transaction that needs no memory runs when memory is full",
              """
              0 SET k v
              0 CONFIG SET maxmemory 1
              0 MULTI
              0 GET k => QUEUED
              0 DEL k => QUEUED
              0 EXEC => [v, 1]
              0 MULTI
              0 SET k v => ~^-OOM
              0 EXEC => ~^-EXECABORT
              """),
          named(
              "an expiry in the past counts as an expiration",
              """
              0 SET k v PXAT 1
              0 SET k v
              0 EVAL redis.call('restore','r',1,redis.call('dump','k'),'absttl') 0
              0 EXPIRE k -1
              0 INFO stats => ~expired_keys:2\\s
              0 HSET h a 1 b 2 c 3 d 4
              0 HEXPIRE h 0 FIELDS 2 a absent
              0 HGETEX h PXAT 1 FIELDS 2 b absent
              0 HGETEX none PXAT 1 FIELDS 1 b
              0 HSETEX h PXAT 1 FIELDS 2 c 1 absent 1
              0 INFO stats => ~expired_subkeys:4\\s
              """),
          named(
              "errors and documentation are the later ones",
              """
              0 RPUSH l a
              0 BITCOUNT l a b => -ERR value is not an integer or out of range
              0 BITCOUNT l 0 1 x => -ERR syntax error
              0 BITPOS l 1 a => -ERR value is not an integer or out of range
              0 BITPOS l 1 0 1 BIT => ~^-WRONGTYPE
              0 BLPOP none 1e100 => -ERR timeout is out of range
              0 BLPOP none 9223372036854775 => -ERR timeout is out of range
              0 XREAD BLOCK 9223372036854775807 STREAMS none $ => -ERR timeout is out of range
              0 XIDMPRECORD none  i 1 => -ERR producer ID must be non-empty
              0 CLIENT PAUSE 9223372036854775807 => -ERR timeout is out of range
              0 REPLICAOF NO ON => -ERR Invalid master port
              0 BLPOP none -1e100 => -ERR timeout is negative
              0 EVAL redis.log(9,'a') 0 => ~^-ERR Invalid log level
              0 COMMAND GETKEYSANDFLAGS SINTERSTORE a b => ~a, \\[OW, update
              0 COMMAND DOCS quit => ~deprecated_since, 7.2.0
              0 COMMAND DOCS setnx => ~deprecated_since, 2.6.12
              """));

  @TempDir Path directory;
  private Path aclFile;

  @BeforeEach
  void writeAclFile() throws IOException {
    aclFile = Files.writeString(directory.resolve("users.acl"), "");
  }

  @ParameterizedTest
  @FieldSource("TRANSCRIPTS")
  void shouldBehaveAsRedis8(String lines) throws IOException {
    try (InProcessServer server =
            InProcessServer.start(
                "--redis-version", "7.4", "--appendonly", "no", "--aclfile", aclFile.toString());
        Transcript transcript = new Transcript(server, aclFile)) {
      transcript.play(lines);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @FieldSource("TRANSCRIPTS")
  void aRealRedis8ShouldGiveTheRepliesThatTheseTestsExpect(String lines) throws IOException {
    try (RealRedis redis = LaterPeers.REDIS_8.start("--aclfile", aclFile.toString());
        Transcript transcript = new Transcript(redis, aclFile)) {
      transcript.play(lines);
    }
  }

  @Test
  void aBlockedMoveShouldWaitUntilItsSourceHasEnough() throws IOException {
    shouldBehaveAsRedis8(
        """
        1 BLMOVEM a b LEFT LEFT 0 EXACTLY 3 OBO => blocks
        2 BLMOVEM a c LEFT RIGHT 0 COUNT 5 BULK => blocks
        0 RPUSH a 1 2
        2 => [1, 2]
        2 BLPOP b 0 => blocks
        0 RPUSH a 3 5
        0 LINSERT a AFTER 3 4 => 3
        1 => [5, 4, 3]
        2 => [b, 5]
        1 BZMOVE x b MIN 0 => blocks
        2 BZMOVE x y MAX 0 COUNT 5 => blocks
        3 BZPOPMIN y 0 => blocks
        0 ZADD x 1 m 2 n
        1 => ~^-WRONGTYPE
        2 => [[n, 2], [m, 1]]
        3 => [y, m, 1]
        1 BLMOVEM b c LEFT LEFT 0.01 EXACTLY 3 OBO => (nil)
        1 BZMOVE x y MIN 0.01 => (nil)
        """);
  }

  @Test
  void aWokenReaderOfStreamsShouldKeepItsLimits() throws IOException {
    shouldBehaveAsRedis8(
        """
        0 XGROUP CREATE a g $ MKSTREAM
        0 XGROUP CREATE b g $ MKSTREAM
        1 XREAD MAXCOUNT 1 BLOCK 0 STREAMS a b $ $ => blocks
        2 XREADGROUP GROUP g x MAXSIZE 1 BLOCK 0 STREAMS a b > > => blocks
        0 MULTI
        0 XADD b 1 f v
        0 XADD a 2 f v
        0 XADD a 3 f v
        0 EXEC
        1 => [[a, [[2-0, [f, v]]]]]
        2 => [[a, [[2-0, [f, v]]]]]
        """);
  }

  @Test
  void shouldAcceptModuleAclCategoriesAndLegacyArguments() throws IOException {
    shouldBehaveAsRedis8(
        """
        acl-file user app on nopass +@all -@search -@timeseries +@json
        0 ACL LOAD => OK
        0 RPUSH l a
        0 LPOS l a RANK -9223372036854775808 => (nil)
        0 BITCOUNT none a b => 0
        """);
  }

  @Test
  void aTransactionShouldNotGrowWithoutBoundWhenMemoryIsFull() throws IOException {
    shouldBehaveAsRedis8(
        "0 CONFIG SET maxmemory 1\n0 MULTI\n0 ECHO "
            + "x".repeat(16 << 20)
            + " => QUEUED\n0 PING => ~^-OOM");
  }
}
