package dev.millrace.bench.commands;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.commands.Workload.Step;
import dev.millrace.bench.servers.Contender;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The workloads of the change stream and the HTTP port. A peer serves a Redis Stream, or INFO. */
final class Services {
  private static final int CHANGES = 20_000;

  private Services() {}

  /** Turns both services on. */
  static Contender enabledIn(Contender millrace) {
    return millrace.with(
        Contender.words("--change-stream-key changes --http-port " + ServerProcess.freePort()));
  }

  static List<Workload> all() {
    return List.of(
        changes("XREAD COUNT %d STREAMS changes %s", 10, 20),
        changes("XREAD COUNT %d STREAMS changes %s", 1000, 1000),
        changes("XREADGROUP GROUP g c COUNT %d STREAMS changes >", 10, 20),
        changes("XREADGROUP GROUP g c COUNT %d STREAMS changes >", 1000, 1000),
        http("/healthz", "PING"),
        http("/metrics", "INFO everything"));
  }

  private static Workload changes(String read, int count, int valueBytes) {
    String title = "a change of " + valueBytes + " bytes, by " + read.formatted(count, "ID");
    return new Workload(
        Kind.SERVICE, title, Set.of(), (clients, _) -> pages(clients, read, count, valueBytes));
  }

  /** Writes the changes, and returns a step that reads the next page of them. */
  private static Step pages(Clients clients, String read, int count, int valueBytes)
      throws IOException {
    Wire wire = clients.connect();
    wire.exchange(Batch.of("FLUSHALL"));
    String value = "v".repeat(valueBytes);
    List<String> starts = new ArrayList<>();
    for (int page = 1; page <= CHANGES / count; page++) {
      if (clients.isPeer()) {
        starts.add(Integer.toString(page - 1) + "-" + count);
        String fields = "-* time 1800000000000 db 0 command SET key s:{k} arg1 s:{k} arg2 ";
        wire.exchange(Batch.of("XADD changes " + page + fields + value, count));
      } else {
        starts.add(
            Long.toString(clients.server().client().info("replication", "master_repl_offset")));
        wire.exchange(Batch.of("SET s:{k} " + value, count));
      }
    }
    wire.exchange(Batch.of("WAITAOF 1 0 0 ;; XGROUP CREATE changes g " + starts.getFirst()));
    clients.onClose(() -> wire.exchange(Batch.of("XGROUP DESTROY changes g")));
    List<Batch> reads = starts.stream().map(id -> Batch.of(read.formatted(count, id))).toList();
    Batch rewind = Batch.of("XGROUP SETID changes g " + starts.getFirst());
    Iterator<Integer> pages = Stream.iterate(0, i -> (i + 1) % reads.size()).iterator();
    return () -> {
      int page = pages.next();
      if (page == 0 && read.startsWith("XREADGROUP")) {
        wire.exchange(rewind);
      }
      wire.exchange(reads.get(page));
      return count;
    };
  }

  private static Workload http(String path, String baseline) {
    return new Workload(
        Kind.SERVICE,
        "GET " + path + Catalog.BASELINE + baseline,
        Set.of(),
        (clients, _) ->
            clients.isPeer()
                ? clients.connect().roundRobin(List.of(Batch.of(baseline)), 1)
                : get(clients, path));
  }

  private static Step get(Clients clients, String path) throws IOException {
    List<String> directives = clients.server().process().contender().ownDirectives();
    String port = directives.get(directives.lastIndexOf("--http-port") + 1);
    URL url = URI.create("http://127.0.0.1:" + port + path).toURL();
    return () -> {
      try (InputStream body = url.openConnection(Proxy.NO_PROXY).getInputStream()) {
        byte[] _ = body.readAllBytes();
      }
      return 1;
    };
  }
}
