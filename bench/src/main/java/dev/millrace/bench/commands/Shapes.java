package dev.millrace.bench.commands;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.commands.Workload.Opener;
import dev.millrace.bench.commands.Workload.Step;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** The workloads that need several connections, or that wait for each reply. */
final class Shapes {
  private static final int SUBSCRIBERS = 100;
  private static final int WORKERS = 50;
  private static final int WRITES = 100;

  private Shapes() {}

  static List<Workload> all() {
    return List.of(
        shape("a connection for each GET", "get", (clients, _) -> connectionPerRequest(clients)),
        sequential(
            "a transaction at a time",
            "MULTI ;; SADD queues q ;; LPUSH t {v200} ;; LTRIM t 0 99 ;; EXEC"),
        sequential("SET and GET of 200 KB", "SET big {b200000} ;; GET big"),
        sequential(
            "a client library's handshake",
            "HELLO 2 ;; CLIENT SETINFO LIB-NAME bench ;; CLIENT SETNAME app ;; SELECT 0"),
        sequential(
            "subscribing and unsubscribing",
            "SUBSCRIBE c ;; UNSUBSCRIBE c ;; PSUBSCRIBE c* ;; PUNSUBSCRIBE c* ;; SSUBSCRIBE c ;; SUNSUBSCRIBE c"),
        messages("a message to 100 subscribers", "SUBSCRIBE c", "PUBLISH c {v200}"),
        messages("a message to 100 subscribers of a pattern", "PSUBSCRIBE c*", "PUBLISH c {v200}"),
        messages(
            "a message to 100 subscribers of a shard channel", "SSUBSCRIBE c", "SPUBLISH c {v200}"),
        jobs("a job to one of 50 blocked in BRPOP", "BRPOP high low jobs 0", "LPUSH jobs {v200}"),
        jobs("a job to one of 50 blocked in BZPOPMIN", "BZPOPMIN jobs 0", "ZADD jobs {r} j{k}"),
        jobs(
            "an entry to one of 50 blocked in XREADGROUP",
            "XREADGROUP GROUP g c COUNT 1 BLOCK 0 NOACK STREAMS x >",
            "XADD x MAXLEN ~ 1000 * a {v200}"),
        shape(
            "a tracked read and its invalidation",
            "client|tracking",
            (clients, _) -> tracking(clients)),
        shape("a write with keyspace events", "set", (clients, _) -> events(clients)),
        shape("a write that evicts", "set", (clients, _) -> evictions(clients)),
        new Workload(
            Kind.MONITOR,
            "INFO every 100 ms, idle time included",
            Set.of("info"),
            (clients, _) -> scrapes(clients)));
  }

  private static Workload shape(String title, String command, Opener opener) {
    return new Workload(Kind.CONNECTIONS, title, Set.of(command), opener);
  }

  private static Workload shape(String title, List<String> lines, Opener opener) {
    Set<String> commands = new Template(String.join(" ;; ", lines)).commandNames();
    return new Workload(Kind.CONNECTIONS, title, commands, opener);
  }

  private static Step connectionPerRequest(Clients clients) {
    Batch get = Batch.of("GET a");
    return () -> {
      try (Wire wire = new Wire(clients.port())) {
        wire.exchange(get);
      }
      return 1;
    };
  }

  private static Workload sequential(String title, String line) {
    return shape(
        title,
        List.of(line),
        (clients, _) -> {
          Wire wire = clients.connect();
          Batch batch = Batch.of(line);
          return () -> {
            wire.exchange(batch);
            return 1;
          };
        });
  }

  private static Workload messages(String title, String subscribe, String publish) {
    return shape(
        title,
        List.of(subscribe, publish),
        (clients, _) -> {
          Wire publisher = clients.connect();
          List<Wire> subscribers = clients.connect(SUBSCRIBERS);
          for (Wire subscriber : subscribers) {
            subscriber.exchange(Batch.of(subscribe));
          }
          Batch messages = Batch.of(publish, 10);
          return () -> {
            publisher.exchange(messages);
            for (Wire subscriber : subscribers) {
              subscriber.receive(messages.commands());
            }
            return messages.commands();
          };
        });
  }

  private static Workload jobs(String title, String take, String put) {
    return shape(
        title,
        List.of(take, put),
        (clients, _) -> {
          Wire producer = clients.connect();
          producer.exchange(Batch.of("DEL jobs x ;; XGROUP CREATE x g $ MKSTREAM"));
          List<Wire> workers = clients.connect(WORKERS);
          Batch request = Batch.of(take);
          Batch jobs = Batch.of(put, WORKERS);
          return () -> {
            for (Wire worker : workers) {
              worker.send(request);
            }
            producer.exchange(jobs);
            for (Wire worker : workers) {
              worker.receive(1);
            }
            return WORKERS;
          };
        });
  }

  private static Step tracking(Clients clients) throws IOException {
    Wire listener = clients.connect();
    listener.exchange(Batch.of("CLIENT SETNAME listener ;; SUBSCRIBE __redis__:invalidate"));
    Wire reader = clients.connect();
    reader.exchange(Batch.of("CLIENT TRACKING ON REDIRECT " + idOfListener(clients.port())));
    Wire writer = clients.connect();
    Batch reads = Batch.of("GET k{k}", WRITES);
    Batch writes = Batch.of("SET k{k} {v200}", WRITES);
    return () -> {
      reader.exchange(reads);
      writer.exchange(writes);
      listener.receive(WRITES);
      return WRITES;
    };
  }

  private static String idOfListener(int port) throws IOException {
    try (PlainClient client = new PlainClient(port)) {
      return client
          .call("CLIENT LIST TYPE pubsub")
          .lines()
          .filter(line -> line.contains(" name=listener "))
          .map(line -> line.substring("id=".length(), line.indexOf(' ')))
          .toList()
          .getLast();
    }
  }

  private static Step events(Clients clients) throws IOException {
    Wire writer = configure(clients, "notify-keyspace-events", "KEA", "''");
    Wire listener = clients.connect();
    listener.exchange(Batch.of("PSUBSCRIBE __key*__:*"));
    Batch writes = Batch.of("SET k{k} {v200}", WRITES);
    return () -> {
      writer.exchange(writes);
      listener.receive(2 * WRITES);
      return WRITES;
    };
  }

  private static Step evictions(Clients clients) throws IOException {
    configure(clients, "maxmemory-policy", "allkeys-lru", "noeviction");
    Wire writer = configure(clients, "maxmemory", "20mb", "0");
    // Cycle through 50 MB of keys, so that nearly every key is evicted before it is written again.
    List<Batch> batches =
        IntStream.range(0, 500)
            .mapToObj(i -> Batch.of("SET c" + i + ":{k} " + "x".repeat(1000), WRITES))
            .toList();
    for (Batch batch : batches) {
      writer.exchange(batch);
    }
    return writer.roundRobin(batches, WRITES);
  }

  private static Wire configure(Clients clients, String directive, String value, String afterwards)
      throws IOException {
    Wire wire = clients.connect();
    wire.exchange(Batch.of("CONFIG SET " + directive + " " + value));
    clients.onClose(() -> wire.exchange(Batch.of("CONFIG SET " + directive + " " + afterwards)));
    return wire;
  }

  private static Step scrapes(Clients clients) throws IOException {
    Wire wire = clients.connect();
    Batch info = Batch.of("INFO");
    return () -> {
      wire.exchange(info);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
      return 1;
    };
  }
}
