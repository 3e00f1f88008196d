package dev.millrace.engine.web;

import static io.netty.handler.codec.http.HttpResponseStatus.BAD_REQUEST;
import static io.netty.handler.codec.http.HttpResponseStatus.FORBIDDEN;
import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.plugin.OwnDataset;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /writes} and {@code /prefixes}. They read the AOF on separate threads, so neither
 * the executor nor a health check waits for the disk. A scan can outlast a connection, so the
 * status page polls for the result. One scan runs at a time, and is cancelled when clients stop
 * polling.
 *
 * <p>Owned by: http thread.
 */
final class WriteRoutes implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int PROGRESS_SECONDS = 2;
  private static final int ABANDONED_SECONDS = 10;

  private final PluginContext server;
  private final BooleanSupplier showsKeyNames;
  private final CurrentAof currentAof;
  private final ExecutorService readers =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("http-aof").daemon().factory());
  private CompletableFuture<Response> rate = completedFuture(Response.json(Map.of()));
  private @Nullable Job job;
  private int secondsSincePoll;

  private record Job(
      PrefixScan.Period period, PrefixScan scan, CompletableFuture<Response> result) {}

  @FunctionalInterface
  private interface AofQuery {
    Object of(SegmentedLog log) throws IOException;
  }

  WriteRoutes(PluginContext server, BooleanSupplier showsKeyNames) {
    this.server = server;
    this.showsKeyNames = showsKeyNames;
    this.currentAof = server.replication().aof();
  }

  /** Serves {@code /writes}. Concurrent requests share one disk read (law L7). */
  CompletableFuture<Response> rate() {
    if (rate.isDone()) {
      rate =
          read(aof ->
              Map.of(
                  "keyNames", showsKeyNames.getAsBoolean(),
                  "points", HourOfWrites.points(aof)));
    }
    return rate.copy().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /**
   * Serves {@code /prefixes} by scanning the AOF. If the scan is slow, the response shows only its
   * progress, and the client polls by repeating the request with the {@code again} parameter.
   *
   * <p>A request without {@code again} never reuses a finished scan, because its result may be out
   * of date.
   */
  CompletableFuture<Response> prefixes(Map<String, List<String>> parameters) {
    if (!showsKeyNames.getAsBoolean()) {
      return completedFuture(
          Response.line(FORBIDDEN, "Prefixes are shown only with http-key-names yes"));
    }
    PrefixScan.Period period =
        new PrefixScan.Period(second(parameters, "from"), second(parameters, "to"));
    if (period.from() < 0 || period.to() < period.from()) {
      return completedFuture(
          Response.line(BAD_REQUEST, "Give from and to in Unix seconds, the earlier one first"));
    }
    if (job == null
        || (job.result().isDone()
            && !(job.period().equals(period) && parameters.containsKey("again")))) {
      PrefixScan scan = new PrefixScan(period, currentAof);
      job =
          new Job(
              period,
              scan,
              read(aof -> {
                try (OwnDataset dataset = server.datasets().get()) {
                  return scan.run(aof, dataset.commands());
                }
              }));
    }
    if (!job.period().equals(period)) {
      return completedFuture(Response.json(Map.of("waiting", true)));
    }
    secondsSincePoll = 0;
    return job.result()
        .copy()
        .completeOnTimeout(
            Response.json(Map.of("percent", job.scan().percent())),
            PROGRESS_SECONDS,
            TimeUnit.SECONDS);
  }

  /** Called once a second. */
  void tick() {
    if (job != null && ++secondsSincePoll > ABANDONED_SECONDS) {
      job.scan().cancel();
    }
  }

  private static long second(Map<String, List<String>> parameters, String name) {
    String text = String.join(",", parameters.getOrDefault(name, List.of()));
    return text.matches("\\d{1,11}") ? Long.parseLong(text) : -1;
  }

  private CompletableFuture<Response> read(AofQuery query) {
    SegmentedLog aof = currentAof.current();
    if (aof == null || aof.isInMemory()) {
      return completedFuture(Response.line(SERVICE_UNAVAILABLE, "There is no AOF on disk"));
    }
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Response.json(query.of(aof));
          } catch (IOException e) {
            return Response.line(SERVICE_UNAVAILABLE, "Cannot read the AOF: " + FileErrors.of(e));
          }
        },
        readers);
  }

  /** Called after the http thread has ended. */
  @Override
  public void close() {
    if (job != null) {
      job.scan().cancel();
    }
    readers.shutdown();
  }
}
