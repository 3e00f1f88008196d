package dev.millrace.tools.compare;

import static dev.millrace.tools.EveryType.address;
import static dev.millrace.tools.EveryType.compare;
import static dev.millrace.tools.EveryType.send;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import dev.millrace.tools.AsRedis6;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.RedisCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@code millrace compare} reaches stock servers, and what its verdict says. */
@Tag("server")
@Timeout(180)
class CompareWithRedisTest {
  @Test
  void aServerShouldNotBeComparedWithItself() {
    try (RealRedis redis = RealRedis.start();
        SlowLink tunnel = SlowLink.to(redis.port(), 1 << 30)) {
      CommandLineRun run =
          CommandLineRun.of("compare", address(redis), "127.0.0.1:" + tunnel.port());
      assertThat(run.err()).contains("are the same server");
      assertThat(run.out()).isEmpty();
      assertThat(run.status()).isEqualTo(1);
    }
  }

  @Test
  void theVerdictShouldNameTheShardsThatItCovers() {
    try (RedisCluster cluster = new RedisCluster();
        RealRedis single = RealRedis.start()) {
      cluster.form();
      send(cluster.first, "SET {b} 1");
      send(cluster.second, "SET {a} 1");
      send(single, "MSET {a} 1 {b} 1");

      assertThat(compare(cluster.replica, cluster.first).out())
          .contains("equal: 1 keys match; this covers one shard of a cluster, with 4096 of 16384");
      assertThat(compare(cluster.replica, single).out())
          .contains("covers all 2 shards", "equal: 2 keys match\n");
      assertThat(
              CommandLineRun.of(
                      "compare",
                      address(cluster.first),
                      "redis://default:any@" + address(cluster.second))
                  .err())
          .contains("belong to one cluster");
    }
  }

  @Test
  void laterExpiriesShouldBeReportedApartOnlyBesideARedisBefore7() throws IOException {
    try (RealRedis old = RealRedis.start("--rename-command", "PEXPIRETIME", "");
        AsRedis6 asRedis6 = new AsRedis6(old);
        RealRedis copy = RealRedis.start()) {
      send(old, "SET a 1 EXAT 9000000000; SET b 1 EXAT 9000000000; SET c 1 EXAT 9000000000");
      send(copy, "SET a 1 EXAT 9000000000; SET b 1 EXAT 9000000100; SET c 1 EXAT 9000000050");

      CommandLineRun run = CommandLineRun.of("compare", asRedis6.address(), address(copy));

      assertThat(run.out())
          .contains("expires later: 'b'")
          .containsPattern(
              "1 keys match, 2 have equal values but expire up to (9[89]|100)\\.\\d s");
      assertThat(run.status()).isEqualTo(3);
      assertThat(compare(old, copy).status()).isEqualTo(1);
    }
  }

  @Test
  void aServerThatClosesIdleConnectionsShouldBeComparedWithASlowOne() {
    try (RealRedis slow = RealRedis.start();
        SlowLink link = SlowLink.to(slow.port(), 100_000);
        RealRedis impatient = RealRedis.start()) {
      send(slow, "SELECT 5; SETRANGE large 400000 x");
      send(impatient, "SELECT 5; SETRANGE large 400000 x; CONFIG SET timeout 1");
      assertThat(CommandLineRun.of("compare", "127.0.0.1:" + link.port(), address(impatient)))
          .isEqualTo(new CommandLineRun(0, "equal: 1 keys match\n", ""));
    }
  }

  @Test
  void aRedisUrlBesideARedissUrlShouldBePlainIfItsServerIs(@TempDir Path directory)
      throws Exception {
    Certificates certificates = new Certificates(directory);
    int port = ServerProcess.freePort();
    int otherPort = ServerProcess.freePort();
    try (RealRedis _ =
            RealRedis.start(certificates.serverArguments(port, "--tls-auth-clients", "no"));
        RealRedis other =
            RealRedis.start(certificates.serverArguments(otherPort, "--tls-auth-clients", "no"));
        SlowLink toTls = SlowLink.to(otherPort, 1 << 30)) {
      send(other, "CONFIG SET requirepass secret");
      String ca = "--cacert=" + certificates.caFile();
      String secure = "rediss://127.0.0.1:" + port;
      String plain = "redis://:secret@" + address(other);
      toTls.record();

      assertThat(CommandLineRun.of("compare", ca, secure, plain).status()).isZero();
      assertThat(CommandLineRun.of("compare", ca, plain, secure).status()).isZero();
      assertThat(
              CommandLineRun.of("compare", ca, secure, "redis://:secret@127.0.0.1:" + toTls.port())
                  .status())
          .isZero();
      assertThat(toTls.recorded()).contains("PING").doesNotContain("secret");

      String unreachable = "cannot connect to " + address(other);
      String brief = "--timeout=1";
      assertThat(CommandLineRun.of("compare", ca, brief, "--tls", plain, secure).err())
          .contains(unreachable);
      assertThat(CommandLineRun.of("compare", ca, brief, address(other), secure).err())
          .contains(unreachable);
      assertThat(CommandLineRun.of("compare", ca, brief, plain, "127.0.0.1:" + port).err())
          .contains(unreachable);
    }
  }
}
