package dev.millrace.bench.commands;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.comparison.Turn;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.process.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Times the command lines of {@code tools.txt} on the files and servers that one burst of writes
 * has left. The first peer runs the baselines.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class ToolRuns {
  private static final int BATCH = 100;
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Of the fields of {@code /proc/self/stat} after the name, the user time of ended children. */
  private static final int CHILDREN_TICKS = 13;

  private final Lineup lineup;
  private final Contender ours;
  private final Contender peer;
  private final Resources resources;
  private final Path work = ServerProcess.newDirectory("millrace-bench-tools-");
  private final Map<String, String> variables = new HashMap<>();
  private final List<RunningServer> targets = new ArrayList<>();
  private final int megabytes;

  /** Starts the servers, and writes to them. */
  ToolRuns(Lineup lineup, Template writes, int megabytes, Resources resources)
      throws IOException, InterruptedException {
    this.lineup = lineup;
    this.ours = lineup.all().getFirst();
    this.peer = lineup.peers().getFirst();
    this.resources = resources;
    this.megabytes = megabytes;
    resources.add(() -> ServerProcess.delete(work));
    String unwarmed = "--warm-up no --aof-retention-size " + (3 * megabytes + 1024) + "mb";
    Contender millrace = ours.with(Contender.words(unwarmed));
    RunningServer source = start("SERVER", millrace);
    RunningServer stock = start("PEER", peer.with(List.of("--repl-diskless-sync-delay", "0")));
    targets.addAll(List.of(start("EMPTY", millrace), start("EMPTY_PEER", peer)));
    variables.put("DIR", source.process().directory().toString());
    variables.put("PEER_DIR", stock.process().directory().toString());
    variables.put("AOF", stock.process().directory() + "/appendonlydir/appendonly.aof.1.incr.aof");
    variables.put("BACKUP", work + "/backup");
    variables.put("NEW", work + "/new");
    String backUp = "millrace backup 127.0.0.1:$SERVER \"$BACKUP\" --once";
    Sample _ = run(ours, backUp);
    write(writes, source, stock);
    variables.put("MIDDLE", Long.toString(offset(source) / 2));
    source.call("SAVE");
    Sample _ = run(ours, backUp);
  }

  private RunningServer start(String variable, Contender contender)
      throws IOException, InterruptedException {
    RunningServer server =
        new RunningServer(contender, List.of(), Durability.EVERYSEC.directives(), resources);
    variables.put(variable, Integer.toString(server.plainPort()));
    return server;
  }

  /** Repeats the writes on a fifth as many bytes of keys. Halfway, a job deletes some users. */
  private void write(Template writes, RunningServer source, RunningServer stock)
      throws IOException {
    List<Batch> batches = new ArrayList<>();
    try (Wire first = new Wire(source.plainPort());
        Wire second = new Wire(stock.plainPort())) {
      int users = 10 * Math.min(megabytes, 1000);
      Batch created = new Template("HSET user:{k99999999} name {v20} visits {r}").batch(0, users);
      first.exchange(created);
      second.exchange(created);
      for (int round = 0; offset(source) < (long) megabytes << 20; round++) {
        if (offset(source) <= ((long) megabytes << 20) / 5) {
          int number = round;
          IntStream.range(0, 10)
              .forEach(i -> batches.add(writes.batch((10 * number + i) * BATCH, BATCH)));
        }
        for (int i = 0; i < 10; i++) {
          Batch batch = batches.get((10 * round + i) % batches.size());
          first.exchange(batch);
          second.exchange(batch);
        }
        if (!variables.containsKey("JOB_END") && offset(source) >= (long) megabytes << 19) {
          Batch job = new Template("DEL user:{k99999999}").batch(0, users / 10);
          variables.put("JOB_START", Long.toString(offset(source)));
          first.exchange(job);
          second.exchange(job);
          variables.put("JOB_END", Long.toString(offset(source)));
        }
      }
    }
  }

  private static long offset(RunningServer server) throws IOException {
    return server.client().info("replication", "master_repl_offset");
  }

  /** Runs one line in turn. The first round only fills the page cache. */
  Comparison of(String line, int rounds) throws IOException, InterruptedException {
    List<String> sides = List.of(line.split(Catalog.BASELINE, -1));
    List<Contender> order = new ArrayList<>(lineup.all());
    order.removeIf(each -> lineup.runsPeer(each) && !each.equals(peer));
    Turn<Contender> turn =
        each -> {
          for (RunningServer target : targets) {
            target.call("FLUSHALL SYNC");
          }
          Sample _ = run(each, "rm -rf \"$NEW\"");
          return run(each, each.equals(peer) ? sides.getLast() : sides.getFirst());
        };
    Comparison comparison = new Comparison(megabytes + " MB: " + line, List.of(peer.title()));
    Map<String, Sample> _ = Turn.round(order, Contender::title, turn);
    while (comparison.rounds() < rounds) {
      comparison.add(Turn.round(order, Contender::title, turn));
    }
    return comparison;
  }

  private Sample run(Contender contender, String line) throws IOException, InterruptedException {
    File output = work.resolve("output").toFile();
    ProcessBuilder shell =
        new ProcessBuilder("sh", "-c", line).redirectErrorStream(true).redirectOutput(output);
    shell.environment().putAll(variables);
    Path programs = Path.of(contender.program().getFirst()).getParent();
    if (programs != null) {
      shell.environment().merge("PATH", programs.toString(), (path, own) -> own + ":" + path);
    }
    long cpuBefore = childrenNanos();
    long start = System.nanoTime();
    if (shell.start().waitFor() != 0) {
      throw new IOException(line + " has failed: " + Files.readString(output.toPath()));
    }
    Run run = new Run(1, System.nanoTime() - start, 0);
    return new Sample(run, Map.of("tool", childrenNanos() - cpuBefore));
  }

  private static long childrenNanos() throws IOException {
    String stat = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    long user = Long.parseLong(fields[CHILDREN_TICKS]);
    return (user + Long.parseLong(fields[CHILDREN_TICKS + 1])) * TICK_NANOS;
  }
}
