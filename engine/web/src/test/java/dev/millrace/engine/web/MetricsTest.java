package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MetricsTest {
  private static final String INFO =
      """
      # Server
      redis_version:7.0.15
      uptime_in_seconds:12
      # Clients
      connected_clients:3
      # Memory
      used_memory:1048576
      used_memory_human:1.00M
      # Stats
      keyspace_hits:7
      # Replication
      role:master
      slave0:ip=127.0.0.1,port=6380,state=online,offset=120,lag=1,source=log
      log_durable_offset:99
      # Commandstats
      cmdstat_config|get:calls=2,usec=3500,usec_per_call=1750.00,rejected_calls=0,failed_calls=0
      # Keyspace
      db3:keys=5,expires=2,avg_ttl=0
      """
          .replace("\n", "\r\n");

  @Test
  void shouldHaveTheNamesThatDashboardsKnowAndItsOwnForTheRest() {
    assertThat(Metrics.of(INFO).lines())
        .contains(
            "redis_up 1",
            "redis_uptime_in_seconds 12",
            "redis_connected_clients 3",
            "redis_memory_used_bytes 1048576",
            "# TYPE redis_keyspace_hits_total counter",
            "redis_keyspace_hits_total 7",
            "redis_instance_info{role=\"master\"} 1",
            "redis_db_keys{db=\"db3\"} 5",
            "redis_commands_total{cmd=\"config|get\"} 2",
            "redis_commands_duration_seconds_total{cmd=\"config|get\"} 0.003500",
            "redis_connected_slave_offset_bytes{slave_ip=\"127.0.0.1\",slave_port=\"6380\","
                + "slave_state=\"online\",source=\"log\"} 120",
            "millrace_log_durable_offset 99")
        .noneMatch(line -> line.contains("7.0.15") || line.contains("human"));
  }

  @Test
  void anAbsentReplicaShouldHaveItsFiguresUnderAnEscapedAddress() {
    String info =
        """
        slave0:ip=a"}\\,port=1,state=online,offset=120,lag=1,source=log
        absent_replicas:2
        absent_replica0:ip=a"}\\,port=2,state=at-risk,offset=5,absent_seconds=9,missed_bytes=70,\
        left_bytes=30,left_seconds=-1,setting=aof-retention-size
        absent_replica1:ip=::1,port=3,state=lost,offset=1,absent_seconds=9,missed_bytes=74,\
        left_bytes=0,left_seconds=0,setting=
        """
            .replace("\n", "\r\n");
    String ip = "slave_ip=\"a\\\"}\\\\\"";
    assertThat(Metrics.of(info).lines())
        .contains(
            "millrace_absent_replicas 2",
            "millrace_absent_replica_missed_bytes{" + ip + ",slave_port=\"2\"} 70",
            "millrace_absent_replica_left_bytes{" + ip + ",slave_port=\"2\"} 30",
            "millrace_absent_replica_left_seconds{" + ip + ",slave_port=\"2\"} +Inf",
            "millrace_absent_replica_resumable{" + ip + ",slave_port=\"2\"} 1",
            "millrace_absent_replica_left_seconds{slave_ip=\"::1\",slave_port=\"3\"} 0",
            "millrace_absent_replica_resumable{slave_ip=\"::1\",slave_port=\"3\"} 0")
        .anyMatch(line -> line.startsWith("redis_connected_slave_lag_seconds{" + ip + ","));
  }
}
