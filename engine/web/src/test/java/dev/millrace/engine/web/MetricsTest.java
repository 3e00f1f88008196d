package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MetricsTest {
  private static InfoReply info(String lines) {
    return InfoReply.parse(lines.replace("\n", "\r\n"));
  }

  private static Reply reply(String lines) {
    return Reply.parse((lines.replace(" ", "\r\n") + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
  }

  private static List<String> scrape(Metrics.Source source) {
    byte[] text = new Metrics(List.of(source)).response().body();
    return new String(text, StandardCharsets.UTF_8).lines().toList();
  }

  private static String group(int number, String name) {
    return "change_stream_group" + number + ":name=" + name + ",pending=1,behind_bytes=2\n";
  }

  @Test
  void shouldExportFieldsUnderRedisExporterAndMillraceNames() {
    InfoReply info =
        info(
            """
            # Server
            redis_version:7.0.15
            role:master
            used_memory:12345678900
            used_memory_human:1.00K
            keyspace_hits:7
            loading:0
            aof_last_write_status:err
            rdb_last_bgsave_status:ok
            log_durable_offset:99
            consensus_state:leading
            """);

    assertThat(scrape(new FieldMetrics(info)))
        .contains(
            "redis_instance_info{redis_version=\"7.0.15\",role=\"master\"} 1",
            "redis_memory_used_bytes 12345678900",
            "# TYPE redis_keyspace_hits_total counter",
            "redis_keyspace_hits_total 7",
            "redis_loading_dump_file 0",
            "millrace_loading 0",
            "redis_aof_last_write_status 0",
            "redis_rdb_last_bgsave_status 1",
            "millrace_log_durable_offset 99",
            "millrace_consensus_state{state=\"leading\"} 1")
        .noneMatch(line -> line.contains("human") || line.contains("aof_current_size"));
  }

  @Test
  void thePhaseOfAReturnIsExportedWithWhatIsLeftOfIt() {
    InfoReply info =
        info("repl_skip_state:fetching\nrepl_skip_left_bytes:900\nrepl_skip_left_seconds:3\n");

    assertThat(scrape(new FieldMetrics(info)))
        .contains(
            "millrace_repl_skip_state{state=\"fetching\"} 1",
            "millrace_repl_skip_left_bytes 900",
            "millrace_repl_skip_left_seconds 3");
  }

  @Test
  void shouldExportDurationsInSeconds() {
    InfoReply info = info("aof_last_fsync_microseconds:2500\nlast_rollback_milliseconds:1500\n");

    assertThat(scrape(new FieldMetrics(info)))
        .contains(
            "millrace_aof_last_fsync_seconds 0.0025",
            "millrace_last_rollback_seconds 1.5",
            "millrace_last_rollback_milliseconds 1500")
        .noneMatch(line -> line.startsWith("millrace_aof_last_fsync_microseconds"));
  }

  @Test
  void anUnlimitedRetentionShouldBeExportedAsInfinity() {
    assertThat(scrape(new FieldMetrics(info("log_retention_seconds:-1\n"))))
        .contains("millrace_log_retention_seconds +Inf");
    assertThat(scrape(new FieldMetrics(info("log_retention_seconds:90\n"))))
        .contains("millrace_log_retention_seconds 90");
  }

  @Test
  void thePeakWritesShouldBeExportedForEachOutage() {
    assertThat(scrape(new ReplicationMetrics(info("log_peak_write_bytes:5m=7,1h=90\n"))))
        .contains(
            "millrace_log_peak_write_bytes{outage=\"5m\"} 7",
            "millrace_log_peak_write_bytes{outage=\"1h\"} 90");
  }

  @Test
  void shouldExportCommandMetricsWithoutLeakingUserData() {
    InfoReply info =
        info(
            """
            cmdstat_config|get:calls=3,usec=3500,usec_per_call=1166.67,rejected_calls=4,failed_calls=1
            errorstat_OOM:count=2
            errorstat_SECRET:count=1
            errorstat_secret_a=1,b:count=5
            latency_percentiles_usec_config|get:p50=1.003,p99.9=8.031
            """);
    Reply histograms = reply("%1 +config|get %1 +histogram_usec %2 :2 :1 :16 :3");
    Reply spikes = reply("*1 *4 +command :1700 :250 :900");
    Reply lastSlow = reply("*1 *4 :41 :1700 :500000 *2 +GET +secret");
    String command = "{cmd=\"config|get\"";

    assertThat(scrape(new ErrorMetrics(info)))
        .contains("redis_errors_total{err=\"OOM\"} 2", "redis_errors_total{err=\"other\"} 6")
        .noneMatch(line -> line.matches("(?i).*secret.*"));
    assertThat(scrape(new ErrorMetrics(info("")))).contains("redis_errors_total{err=\"OOM\"} 0");
    assertThat(scrape(new CommandMetrics(info, histograms, spikes, reply(":6"), lastSlow)))
        .contains(
            "redis_commands_total" + command + "} 3",
            "redis_commands_duration_seconds_total" + command + "} 0.0035",
            "redis_commands_rejected_calls_total" + command + "} 4",
            "redis_commands_failed_calls_total" + command + "} 1",
            "redis_latency_percentiles_usec" + command + ",quantile=\"99.9\"} 8.031",
            "redis_commands_latencies_usec_bucket" + command + ",le=\"2.0\"} 1",
            "redis_commands_latencies_usec_bucket" + command + ",le=\"16.0\"} 3",
            "redis_commands_latencies_usec_count" + command + "} 3",
            "redis_latency_spike_duration_seconds{event_name=\"command\"} 0.25",
            "redis_slowlog_length 6",
            "redis_slowlog_last_id 41",
            "redis_last_slow_execution_duration_seconds 0.5")
        .noneMatch(line -> line.matches("(?i).*secret.*"));
  }

  @Test
  void shouldEscapeReplicaAddressesInMetricLabels() {
    InfoReply info =
        info(
            """
            slave0:ip=a"}\\,port=1,state=online,offset=120,lag=1,source=log,lag_bytes=80,lag_seconds=7,\
            left_bytes=900,left_seconds=-1,compression=zstd,plain_bytes=400,sent_bytes=90
            absent_replicas:2
            absent_replica0:ip=a"}\\,port=2,state=at-risk,offset=5,absent_seconds=9,missed_bytes=70,\
            left_bytes=30,left_seconds=-1,setting=aof-retention-size
            absent_replica1:ip=::1,port=3,state=lost,offset=1,absent_seconds=9,missed_bytes=74,\
            left_bytes=0,left_seconds=0,setting=
            """);
    String ip = "slave_ip=\"a\\\"}\\\\\"";

    assertThat(scrape(new ReplicationMetrics(info)))
        .contains(
            "redis_connected_slave_offset_bytes{"
                + ip
                + ",slave_port=\"1\",slave_state=\"online\",source=\"log\"} 120",
            "millrace_replica_lag_bytes{" + ip + ",slave_port=\"1\"} 80",
            "millrace_replica_lag_seconds{" + ip + ",slave_port=\"1\"} 7",
            "millrace_replica_plain_bytes_total{" + ip + ",slave_port=\"1\"} 400",
            "millrace_replica_sent_bytes_total{" + ip + ",slave_port=\"1\"} 90",
            "millrace_replica_left_bytes{" + ip + ",slave_port=\"1\"} 900",
            "millrace_replica_left_seconds{" + ip + ",slave_port=\"1\"} +Inf",
            "millrace_absent_replica_missed_bytes{" + ip + ",slave_port=\"2\"} 70",
            "millrace_absent_replica_left_bytes{" + ip + ",slave_port=\"2\"} 30",
            "millrace_absent_replica_left_seconds{" + ip + ",slave_port=\"2\"} +Inf",
            "millrace_absent_replica_resumable{" + ip + ",slave_port=\"2\"} 1",
            "millrace_absent_replica_left_seconds{slave_ip=\"::1\",slave_port=\"3\"} 0",
            "millrace_absent_replica_resumable{slave_ip=\"::1\",slave_port=\"3\"} 0");
  }

  @Test
  void replicasSharingAnAddressShouldGetSeparateSeries() {
    String replica =
        ":ip=a,port=0,state=online,offset=1,lag=1,source=log,lag_bytes=0,lag_seconds=0,left_bytes=9,left_seconds=-1\n";

    assertThat(scrape(new ReplicationMetrics(info("slave0" + replica + "slave1" + replica))))
        .filteredOn(line -> line.startsWith("redis_connected_slave_lag_seconds"))
        .hasSize(2)
        .doesNotHaveDuplicates();
  }

  @Test
  void shouldPreserveConsumerGroupNamesInLabels() {
    InfoReply info = info(group(0, "gr%C3%B6%C3%9Fe") + group(1, "a+b=\"%0A%25") + group(2, ""));

    assertThat(scrape(new ReplicationMetrics(info)))
        .contains(
            "millrace_change_stream_pending{group=\"größe\"} 1",
            "millrace_change_stream_pending{group=\"a+b=\\\"\\n%\"} 1",
            "millrace_change_stream_pending{group=\"\"} 1");
  }

  @Test
  void distinctNamesShouldMapToDistinctLabelsOfBoundedLength() {
    SplittableRandom random = new SplittableRandom(1);
    Set<String> names = new HashSet<>();
    for (int i = 0; i < 2000; i++) {
      byte[] end = new byte[1 + random.nextInt(3)];
      random.nextBytes(end);
      names.add("x".repeat(random.nextInt(3) * 199) + new String(end, StandardCharsets.ISO_8859_1));
    }

    List<String> labels = names.stream().map(DisplayName::of).toList();

    assertThat(Set.copyOf(labels)).hasSameSizeAs(names).allMatch(label -> label.length() < 210);
  }

  @Test
  void aNameShouldNotEndALineOfTheScrape() {
    String groups = group(0, "a%0Db") + group(1, "a%0Cb") + group(2, "a%E2%80%A8b");

    assertThat(scrape(new ReplicationMetrics(info(groups))))
        .filteredOn(line -> line.startsWith("millrace_change_stream_pending"))
        .hasSize(3)
        .allMatch(line -> line.matches("\\w+\\{group=\"a\\ufffdb#\\p{XDigit}{8}\"} 1"));
  }

  @Test
  void shouldLimitSeriesPerMetricAndCountDroppedSeries() {
    StringBuilder groups = new StringBuilder();
    for (int i = 0; i < Exposition.SERIES_MAX + 3; i++) {
      groups.append(group(i, "g" + i));
    }

    assertThat(scrape(new ReplicationMetrics(info(groups.toString()))))
        .contains("millrace_dropped_series 6")
        .filteredOn(line -> line.startsWith("millrace_change_stream_pending"))
        .hasSize(Exposition.SERIES_MAX);
  }
}
