package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.scenario.Draw;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A client that asks the arbiters for the master, and writes several times a second. Each write
 * stores its own number and that of the write before it, so a dataset names its {@link Version}.
 * All keys are in hash slot 0.
 */
final class Writer {
  static final String VERSION = "{06S}version";
  static final String PARENT = "{06S}parent";
  private static final String SCRATCH = "{06S}scratch";
  private static final int COUNTERS = 6;
  private static final int WRITES_PER_LOOKUP = 8;
  private static final Duration PAUSE = Duration.ofMillis(400);

  /** An acknowledged write. */
  record Write(Member master, Version version) {}

  final List<Write> acknowledged = new ArrayList<>();
  private final Shard shard;
  private final Draw draw;
  private boolean renames;
  private long number;
  private Duration pause = PAUSE;

  Writer(Shard shard, Draw draw) {
    this.shard = shard;
    this.draw = draw;
  }

  /** Adds commands that fail on a replica that has evicted their key. */
  void addRenames() {
    renames = true;
  }

  /** Writes rapidly for a while, so that writes are in flight when something happens. */
  void hurry(Duration duration) {
    pause = Duration.ofMillis(15);
    var _ =
        shard.world.spawn(
            "hurry",
            () -> {
              shard.world.sleep(duration.plus(PAUSE));
              pause = PAUSE;
            });
    shard.world.sleep(PAUSE);
  }

  /** Appends to the master's replication stream without changing its dataset. */
  void pad(Member master, int kilobytes) {
    try (RespClient client = connect(master)) {
      for (int sent = 0; sent < kilobytes; sent += 8) {
        transact(client, List.of("SET " + SCRATCH + " " + "x".repeat(8 << 10), "DEL " + SCRATCH));
        shard.world.sleep(Duration.ofMillis(10));
      }
    } catch (IOException e) {
      shard.world.trace("the padding ends early: " + e);
    }
  }

  void run() {
    while (true) {
      shard.announcedBy(draw.of(shard.mechanism.arbiters())).ifPresent(this::writeTo);
      shard.world.sleep(pause);
    }
  }

  private void writeTo(Member master) {
    try (RespClient client = connect(master)) {
      for (int i = 0; i < WRITES_PER_LOOKUP && transact(client, nextWrite()); i++) {
        acknowledged.add(
            new Write(master, Objects.requireNonNull(shard.versions.get(Long.toString(number)))));
        shard.world.sleep(pause);
      }
    } catch (IOException e) {
      // The write may or may not have happened. The caller looks for the master again.
    }
  }

  /** Only the counters have an expiry time, so only they can be evicted. */
  private List<String> nextWrite() {
    String counter = "{06S}" + draw.between(1, COUNTERS);
    List<String> commands = new ArrayList<>();
    if (renames) {

      commands.add("RENAME " + counter + " " + SCRATCH);
      commands.add("RENAME " + SCRATCH + " " + counter);
    }
    commands.add("INCR " + counter);
    commands.add("EXPIRE " + counter + " 1000000");
    commands.add("COPY " + VERSION + " " + PARENT + " REPLACE");
    commands.add("SET " + VERSION + " " + ++number);
    return commands;
  }

  private RespClient connect(Member master) throws IOException {
    RespClient client = shard.world.connect(master.service.host);
    client.timeout(Duration.ofSeconds(1));
    return client;
  }

  private static boolean transact(RespClient client, List<String> commands) throws IOException {
    client.send("MULTI");
    for (String command : commands) {
      client.send(command.split(" "));
    }
    client.send("EXEC");
    for (int i = 0; i <= commands.size(); i++) {
      client.read();
    }
    return client.read() instanceof Reply.Items;
  }
}
