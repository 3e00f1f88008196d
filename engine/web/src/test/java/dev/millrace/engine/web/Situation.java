package dev.millrace.engine.web;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A lasting state of a server, and the faults that it has.
 *
 * @param fields those of INFO and CLUSTER INFO, separated by spaces; a later one replaces an
 *     earlier one. {@code +7} grows by 7 a minute, and {@code [1|2]} is each value in turn for a
 *     minute. {@code unready}, {@code unwritable}, {@code staleness} and the fields of {@link
 *     #monitored} stand for the other facts
 */
record Situation(String fields, Set<Condition> faults) {
  private static final Pattern GROWING = Pattern.compile("\\+(\\d+)");

  private static final Pattern ALTERNATING = Pattern.compile("\\[(.+?)]");

  static final String MASTER = "role:master loading:0 master_repl_offset:900000000 ";
  static final String REPLICA =
      "role:slave loading:0 unwritable:READONLY master_host:a master_port:1 slave_read_only:1"
          + " master_link_status:up master_last_io_seconds_ago:0 master_sync_in_progress:0"
          + " master_data_age_ms:0 master_data_stale:0 master_catch_up_seconds:0 slave_priority:100"
          + " repl_skip_state:none total_net_repl_input_bytes:+9000000 ";
  static final String STALE =
      REPLICA + "master_data_stale:1 master_data_age_ms:90000 master_catch_up_seconds:30 ";
  static final String CONNECTED =
      MASTER
          + "slave0:ip=10.0.0.7,port=6379,state=online,offset=900000000,lag=0,source=log,lag_bytes=0,"
          + "lag_seconds=0,left_bytes=9,left_seconds=-1,catch_up_seconds=0";
  static final String ABSENT =
      MASTER
          + "absent_replica0:ip=::1,port=1,state=resumable,offset=5,absent_seconds=9,missed_bytes=7,"
          + "left_bytes=3,left_seconds=-1,setting=aof-retention-size";
  static final String SENTINEL =
      "unwritable:Sentinel sentinel_masters:1 flags:master promotable:1 behind:0 ";

  static Situation of(String fields, Condition... faults) {
    return new Situation(fields, Set.of(faults));
  }

  Facts after(Duration elapsed) {
    String text =
        GROWING
            .matcher(fields)
            .replaceAll(rate -> Long.toString(Long.parseLong(rate.group(1)) * elapsed.toMinutes()));
    text =
        ALTERNATING
            .matcher(text)
            .replaceAll(each -> {
              String[] values = each.group(1).split("\\|", -1);
              return values[(int) (elapsed.toMinutes() % values.length)];
            });
    InfoReply info = InfoReply.parse(text.replace(" ", "\r\n"));
    Map<String, String> cluster = new LinkedHashMap<>(info.fields());
    cluster.keySet().removeIf(field -> !field.startsWith("cluster_"));
    info.fields().keySet().removeAll(cluster.keySet());
    return new Facts(
        elapsed.toMillis(),
        info,
        new InfoReply(cluster),
        Optional.ofNullable(info.fields().get("unready")),
        Optional.ofNullable(info.fields().get("unwritable")),
        info.has("staleness") ? info.number("staleness") : 10,
        info.has("sentinel_masters") ? List.of(monitored(info)) : List.of());
  }

  private static MonitoredMaster monitored(InfoReply info) {
    String master =
        "%12 +name +main +ip +a +port +1 +num-slaves :1 +last-ok-ping-reply :1 +config-epoch :1"
            + " +quorum :2 +down-after-milliseconds :1 +failover-timeout :1 +parallel-syncs :1"
            + " +flags +"
            + info.text("flags")
            + " +second-master +"
            + info.text("second");
    Reply replicas =
        reply(
            "*1 %%5 +ip +b +port +1 +flags +slave +promotable +%s +master-link-down-time +%s"
                .formatted(info.text("promotable"), info.text("behind")));
    Reply quorum = reply(info.has("noquorum") ? "-NOQUORUM" : "+OK");
    return new MonitoredMaster(reply(master), replicas, reply("*0"), quorum, replicas);
  }

  private static Reply reply(String lines) {
    return Reply.parse((lines.replace(" ", "\r\n") + "\r\n").getBytes(ISO_8859_1));
  }
}
