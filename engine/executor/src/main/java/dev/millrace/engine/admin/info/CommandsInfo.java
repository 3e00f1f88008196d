package dev.millrace.engine.admin.info;

import dev.millrace.engine.admin.latency.LatencyHistogram;
import dev.millrace.engine.admin.latency.LatencyMonitor;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandStatistics;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.SlowCalls;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.Statistics;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;

/**
 * The INFO sections with command statistics: calls, errors and latency.
 *
 * <p>Owned by: executor thread.
 */
public record CommandsInfo(
    Config config, CommandTable commands, Statistics statistics, LatencyMonitor latency) {
  /** Commandstats, Errorstats and Latencystats. */
  public List<InfoSection> sections() {
    return List.of(
        InfoSection.of("Commandstats", false, this::commandStatistics),
        InfoSection.of("Errorstats", this::errorStatistics),
        InfoSection.of("Latencystats", false, this::latencyStatistics));
  }

  private List<Command> everyCommand() {
    List<Command> every = new ArrayList<>();
    for (Command command : commands.all()) {
      every.add(command);
      every.addAll(command.subcommands().values());
    }
    return every;
  }

  private void commandStatistics(InfoWriter out) {
    for (Command command : everyCommand()) {
      CommandStatistics counted = command.statistics();
      if (counted.calls() == 0 && counted.rejectedCalls() == 0 && counted.failedCalls() == 0) {
        continue;
      }
      double micros = counted.nanos() / 1e3;
      out.field(
          "cmdstat_" + command.fullName(),
          "calls="
              + counted.calls()
              + ",usec="
              + (long) micros
              + ",usec_per_call="
              + InfoWriter.fixed(counted.calls() == 0 ? 0.0 : micros / counted.calls(), 2)
              + ",rejected_calls="
              + counted.rejectedCalls()
              + ",failed_calls="
              + counted.failedCalls()
              + slowCalls(counted.slowCalls()));
    }
  }

  private String slowCalls(SlowCalls slow) {
    if (slow.count() == 0 || config.server.redisVersion.value().isRedis70()) {
      return "";
    }
    return ",slowlog_count="
        + slow.count()
        + ",slowlog_time_ms_sum="
        + InfoWriter.fixed(slow.totalMillis(), 2)
        + ",slowlog_time_ms_max="
        + InfoWriter.fixed(slow.longestMillis(), 2);
  }

  private void errorStatistics(InfoWriter out) {
    statistics
        .errorsByCode()
        .forEach(
            (code, count) -> out.field("errorstat_" + InfoWriter.namePart(code), "count=" + count));
  }

  private void latencyStatistics(InfoWriter out) {
    List<Double> percentiles = config.server.latencyTrackingInfoPercentiles.value();
    List<String> names =
        percentiles.stream()
            .map(each -> "p" + BigDecimal.valueOf(each).stripTrailingZeros().toPlainString() + "=")
            .toList();
    for (Command command : everyCommand()) {
      LatencyHistogram histogram = latency.histogram(command);
      if (histogram == null) {
        continue;
      }
      StringBuilder values = new StringBuilder();
      for (int i = 0; i < names.size(); i++) {
        if (!values.isEmpty()) {
          values.append(',');
        }
        values
            .append(names.get(i))
            .append(InfoWriter.fixed(histogram.percentileNanos(percentiles.get(i)) / 1e3, 3));
      }
      out.field("latency_percentiles_usec_" + command.fullName(), values.toString());
    }
  }
}
