package dev.millrace.tools.compare;

import static dev.millrace.tools.EveryType.address;
import static dev.millrace.tools.EveryType.compare;
import static dev.millrace.tools.EveryType.send;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.process.SlowLink;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.EveryType;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares servers by SCAN and reads. Without MILLRACE, a server passes for a stock one. */
@Tag("server")
@Timeout(180)
class KeyComparisonTest {
  private static InProcessServer stock;
  private static InProcessServer ours;

  @BeforeAll
  static void start() {
    stock = InProcessServer.start("--redis-version", "8.8", "--rename-command", "MILLRACE", "");
    ours =
        InProcessServer.start(
            "--redis-version",
            "8.8",
            "--hash-max-listpack-entries",
            "1000",
            "--rdbcompression",
            "no");
  }

  @AfterAll
  static void stop() {
    stock.close();
    ours.close();
  }

  @BeforeEach
  void fill() {
    for (Peer server : List.of(stock, ours)) {
      send(server, "REPLICAOF NO ONE; FLUSHALL; SELECT 0");
      EveryType.writeAll(server);
    }
  }

  @Test
  void equalServersThatDoNotReplicateShouldBeEqual() {
    assertThat(compare(stock, ours)).isEqualTo(new CommandLineRun(0, "equal: 16 keys match\n", ""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          string   | in the value          | PING | SETRANGE string 199999 x
          string   | missing on the second | PING | DEL string
          extra    | missing on the first  | PING | SET extra 1
          string   | database 9: missing   | PING | SELECT 9; SET string 1
          list     | string on the second  | PING | SET list 1
          expiring | none on the second    | PING | PERSIST expiring
          expiring | 00.001Z on the second | PING | PEXPIREAT expiring 9000000000001
          list     | in the value          | RPUSH list a b | RPUSH list b a
          set      | in the value          | SADD set a | SADD set b
          zset     | in the value          | PING | ZINCRBY zset 0.000000001 m599
          hash     | in the value          | HSET hash ab c | HSET hash a bc
          hash     | expiries of fields    | PING | HPEXPIREAT hash 9000000000001 FIELDS 1 f7
          hll      | in the value          | PING | PFADD hll a b c
          stream   | in the value          | XADD stream 2-0 f a | XADD stream 2-0 f b
          stream   | last ID               | PING | XSETID stream 5-0
          stream   | consumer groups       | PING | XGROUP SETID stream group 0
          stream   | pending entries       | PING | XCLAIM stream group other 0 1-499
          json     | in the value          | PING | JSON.SET json $.a[2].b 1
          series   | samples               | PING | TS.ADD series 598 0 ON_DUPLICATE LAST
          series   | labels                | PING | TS.ALTER series LABELS a c
          series   | settings              | PING | TS.ALTER series RETENTION 99999
          series   | duplicate policy      | PING | TS.ALTER series DUPLICATE_POLICY MAX
          series   | compaction rules      | PING | TS.DELETERULE series sums; TS.CREATERULE series sums AGGREGATION max 100000
          bloom    | in the value          | BF.ADD bloom a | BF.ADD bloom b
          cuckoo   | in the value          | CF.ADD cuckoo b | CF.ADD cuckoo c
          cms      | in the value          | CMS.INCRBY cms b 1 | CMS.INCRBY cms c 1
          topk     | settings              | PING | DEL topk; TOPK.RESERVE topk 4; TOPK.ADD topk a
          topk     | listed items          | PING | TOPK.ADD topk b
          tdigest  | in the value          | PING | TDIGEST.ADD tdigest 5
          """)
  void aPlantedDifferenceShouldBeNamed(String key, String reason, String onFirst, String onSecond) {
    send(stock, onFirst);
    send(ours, onSecond);
    CommandLineRun run = compare(stock, ours);
    assertThat(run.out())
        .as(run.err())
        .contains("differs: '" + key + "'", reason, "keys match, 1 do not\n");
    assertThat(run.status()).isEqualTo(1);
  }

  @Test
  void documentedDifferencesShouldBeNamedAndCountAsEqual() {
    send(stock, "TDIGEST.ADD tdigest 2");
    send(
        ours,
        "TDIGEST.ADD tdigest 3; PFDEBUG TODENSE hll; PFCOUNT hll; TOPK.ADD topk a; XREADGROUP GROUP"
            + " group reader STREAMS stream 0");
    CommandLineRun run = compare(stock, ours);
    assertThat(run.out())
        .contains("documented difference: 'hll'", "equal: 12 keys match, 4 with a documented");
    assertThat(run.status()).isZero();
  }

  @Test
  void aLargeDocumentShouldBeReadInParts() {
    String document = "{\"a\":[[" + ("\"" + "x".repeat(1000) + "\",").repeat(9000) + "1]],\"b\":2}";
    send(stock, "CONFIG RESETSTAT; JSON.SET json $ " + document);
    send(ours, "JSON.SET json $ " + document);
    assertThat(compare(stock, ours).status()).isZero();
    assertThat(stock.infoField("commandstats", "cmdstat_json.get")).startsWith("calls=4,");

    send(ours, "JSON.SET json $.a[0][-1] 2");
    assertThat(compare(stock, ours).out()).contains("differs: 'json'");
  }

  @Test
  void aBinaryNameShouldBePrintedWithEscapes() {
    ours.client().call("SET", new byte[] {27, '\n', -1}, "1");
    assertThat(compare(stock, ours).out()).contains("differs: '\\x1b\\x0a\\xff'");
  }

  @Test
  void aFunctionLibraryThatIsMissingOrDiffersShouldBeNamed() {
    String code = "#!lua name=orders\nredis.register_function('f', function() end)";
    try {
      stock.client().call("FUNCTION", "LOAD", code);
      CommandLineRun run = compare(stock, ours);
      assertThat(run.out())
          .contains("library 'orders': missing on the second", "different: 16 keys match;");
      assertThat(run.status()).isEqualTo(1);

      ours.client().call("FUNCTION", "LOAD", code + " -- later");
      assertThat(compare(stock, ours).out()).contains("library 'orders': in the code");
      ours.client().call("FUNCTION", "LOAD", "REPLACE", code);
      assertThat(compare(stock, ours).status()).isZero();
    } finally {
      send(stock, "FUNCTION FLUSH");
      send(ours, "FUNCTION FLUSH");
    }
  }

  @Test
  void aKeyThatCannotBeReadShouldHaveItsOwnExitCode() {
    send(stock, "ACL SETUSER reader on >secret ~* +@read +info -lrange");
    CommandLineRun run =
        CommandLineRun.of("compare", "redis://reader:secret@" + address(stock), address(ours));
    assertThat(run.out())
        .as(run.err())
        .contains("not compared: 'list'", "refused LRANGE: NOPERM", "incomplete: 15 keys")
        .contains("not compared: function libraries", "refused FUNCTION LIST: NOPERM");
    assertThat(run.status()).isEqualTo(3);
  }

  @Test
  void aLaggingReplicaOfRedisShouldBeWaitedFor() {
    try (RealRedis redis = RealRedis.start("--rename-command", "PEXPIRETIME", "");
        SlowLink link = SlowLink.to(redis.port(), 100_000)) {
      EveryType.writeCore(redis);
      ours.follow(link.port());
      Followers.awaitLink(ours);
      send(redis, "SET late " + "x".repeat(200_000));
      CommandLineRun run = compare(redis, ours);
      assertThat(run.out()).as(run.err()).contains("equal: 9 keys match\n");
    }
  }
}
