package dev.millrace.engine.admin.latency;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.config.ServerSettings;
import dev.millrace.engine.pipeline.CallObserver;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Records latency events that reach {@code latency-monitor-threshold}, keeping the last 160 samples
 * per event. With {@code latency-tracking}, it also keeps a histogram per command. Memory is
 * bounded (law L7), because the event names are a small fixed set.
 *
 * <p>Owned by: executor thread.
 */
public final class LatencyMonitor implements CallObserver {
  static final int SAMPLES_MAX = 160;

  /** The highest latency within one second. */
  record Sample(long unixSeconds, long millis) {}

  /** The samples of one event, oldest first. */
  static final class Event {
    private final List<Sample> samples = new ArrayList<>();
    private long maxMillis;

    List<Sample> samples() {
      return samples;
    }

    Sample latest() {
      return samples.get(samples.size() - 1);
    }

    long maxMillis() {
      return maxMillis;
    }

    private void add(long unixSeconds, long millis) {
      maxMillis = Math.max(maxMillis, millis);
      int last = samples.size() - 1;
      if (last >= 0 && samples.get(last).unixSeconds == unixSeconds) {
        long worst = Math.max(samples.get(last).millis, millis);
        samples.set(last, new Sample(unixSeconds, worst));
        return;
      }
      if (samples.size() == SAMPLES_MAX) {
        samples.remove(0);
      }
      samples.add(new Sample(unixSeconds, millis));
    }
  }

  private final ServerSettings settings;
  private final LongSupplier clockMillis;
  private final Map<String, Event> events = new TreeMap<>();
  private final IdentityHashMap<Command, LatencyHistogram> histograms = new IdentityHashMap<>();

  // Caches the last lookup, because pipelines usually repeat the same command.
  private @Nullable Command lastCommand;
  private @Nullable LatencyHistogram lastHistogram;

  public LatencyMonitor(ServerSettings settings, LongSupplier clockMillis) {
    this.settings = settings;
    this.clockMillis = clockMillis;
  }

  @Override
  public void ran(Client client, Request request, Command command, long nanos) {
    if (settings.latencyTracking.value()) {
      LatencyHistogram histogram = lastHistogram;
      if (histogram == null || command != lastCommand) {
        histogram = histograms.computeIfAbsent(command, _ -> new LatencyHistogram());
        lastHistogram = histogram;
        lastCommand = command;
      }
      histogram.record(nanos);
    }
    if (settings.latencyMonitorThreshold.value() != 0) {
      recordEvent(command.has(CommandFlag.FAST) ? "fast-command" : "command", nanos);
    }
  }

  @Override
  public void ranInScript(Client client, Request request, Command command, long nanos) {
    ran(client, request, command, nanos);
  }

  /**
   * Records the duration of an event.
   *
   * @param event a constant name, such as {@code expire-cycle}
   */
  public void recordEvent(String event, long nanos) {
    long threshold = settings.latencyMonitorThreshold.value();
    long millis = nanos / 1_000_000;
    if (threshold == 0 || millis < threshold) {
      return;
    }
    events.computeIfAbsent(event, _ -> new Event()).add(nowSeconds(), millis);
  }

  /** Whether event monitoring is disabled. */
  boolean isOff() {
    return settings.latencyMonitorThreshold.value() == 0;
  }

  Map<String, Event> events() {
    return events;
  }

  /** Clears an event's samples; returns false if there were none. */
  boolean clearEvent(String event) {
    return events.remove(event) != null;
  }

  public @Nullable LatencyHistogram histogram(Command command) {
    return histograms.get(command);
  }

  /** Clears the histograms for CONFIG RESETSTAT. */
  public void reset() {
    histograms.clear();
    lastHistogram = null;
  }

  long nowSeconds() {
    return clockMillis.getAsLong() / 1000;
  }
}
