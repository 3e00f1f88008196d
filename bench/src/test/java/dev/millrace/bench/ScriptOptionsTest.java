package dev.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.servers.Contender;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ExitCode;

/** Tests the options of all scripts. The tag provides the peers, whose versions are read first. */
@Tag("server")
class ScriptOptionsTest {
  @ParameterizedTest
  @CsvSource({
    "applications --only nothing, socketio",
    "applications --rounds 0, --rounds must be at least 1",
    "applications --seconds -1, must not be negative",
    "applications --clusters, need standalone servers",
    "applications --out /missing/report.md, does not exist",
    "applications --contenders millrace, at least two servers",
    "commands --only NOTHING, no row contains",
    "commands --rounds 0, --rounds must be at least 1",
    "commands --contenders millrace, at least two servers",
    "latency --loads 10k, '10k'",
    "latency --rounds 0, --rounds must be at least 1",
    "latency --cpu-quota 0, --cpu-quota must be at least",
    "latency --all appendonly, is not DIRECTIVE=VALUE",
    "latency peak --rate 0, --rate must be at least 1",
    "latency --seconds 1 peak, 'peak'",
    "side-by-side --rounds 2 --starts 3, --starts must be between 1 and --rounds",
    "side-by-side --rounds 0, --rounds must be at least 1",
    "side-by-side --cases get --tls, --cases cannot be combined with",
    "side-by-side --cases got, unknown test 'got'",
    "side-by-side --contenders memcached, is not one of",
    "side-by-side --also Millrace=redis-server, the same title",
    "side-by-side --also valkey, is not TITLE=PATH",
    "replication outage --seconds 1 --undisturbed-seconds 2, must not exceed",
    "replication outage --rate 0, --rate must be",
    "replication outage --also Valkey, is not TITLE=PATH",
    "replication race --rounds 0, --rounds must be",
    "replication race --only sessions, no load sessions",
    "replication race --megabytes 1, does not apply with --writes",
    "replication catch-up --fast-forward, does not apply with --megabytes",
    "replication catch-up --only plain, only for sustained",
    "replication catch-up --contenders millrace --stock-replica stream, need a peer",
    "replication returns --outages 0, must be greater than 0",
    "replication returns --links -1, must not be negative",
    "replication sustained --chart /missing/chart.svg, does not exist",
    "replication sustained --only cash, cash",
    "replication sustained --calm-seconds 1 --warmup-seconds 1, replaces --warmup-seconds",
    "replication sustained --seconds 2 --rewrite-second 3, must be between",
    "replication slow-volume --fsync-seconds 0, --fsync-seconds must be",
    "replication slow-volume --volume-megabytes -1, must not be negative",
    "replication slow-volume --value-bytes 5, must be at least 12",
    "replication delay --all appendonly, is not DIRECTIVE=VALUE",
    "replication snapshot --gigabytes -1, --gigabytes must be",
    "replication transfer --also Other=redis-server, must select 1"
  })
  void shouldRejectInvalidOptions(String commandLine, String message) {
    ScriptRun run = ScriptRun.of(Contender.redis("Millrace", "false"), commandLine);

    assertThat(run.status()).as("%s", run.progress()).isEqualTo(ExitCode.USAGE);
    assertThat(run.progress()).contains(message, "Usage: bench/");
  }
}
