package dev.millrace.tools.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.simulation.life.Observer;
import dev.millrace.engine.simulation.life.Operator;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.restore.ServerHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Backs up a simulated master now and then, and in the end restores that backup to random seconds.
 * It takes the steps of {@link ShardBackup} with {@code --once}, whose own threads cannot be
 * simulated.
 */
public final class NightlyBackup implements Observer {
  private static final int RESTORES = 4;
  private static final int REPLY_SECONDS = 30;

  /**
   * The last millisecond of a second, and the keys at that time.
   *
   * @param mustBeKnown whether one process was the master from the run before it to the run after
   */
  private record Moment(long millis, Set<String> keys, boolean mustBeKnown) {}

  private final World world;
  private final Draw draw;
  private final Path directory;
  private final Login login;
  private final List<Moment> backedUp = new ArrayList<>();
  private final List<Moment> sinceLastRun = new ArrayList<>();
  private @Nullable ReplicationId lastId;
  private long lastRunMillis;

  public NightlyBackup(World world, Draw draw, Path directory) {
    this.world = world;
    this.draw = draw;
    this.directory = directory;
    login = new Login(world.newClientMachine());
  }

  @Override
  public void observe(View view) throws Exception {
    long millis = view.keysSinceMillis() / 1000 * 1000 + 999;
    // A run knows nothing of the rest of its own second, unless the next run resumes.
    if (lastId != null && millis / 1000 > lastRunMillis / 1000 && millis < now()) {
      sinceLastRun.add(new Moment(millis, view.keys(), false));
    }
    if (lastId == null || draw.oneIn(3)) {
      run(view.master());
    }
  }

  @Override
  public void observeEnd(View view) throws Exception {
    run(view.master());
  }

  private long now() {
    return world.clients().currentTimeMillis();
  }

  private void run(Service master) throws IOException {
    Address address = new Address(master.host.address(), Host.PORT, false, "", "");
    try (BackupTarget target =
            new BackupDirectory(directory, () -> Instant.ofEpochMilli(now()), world::trace);
        RespConnection server = login.connect(address, REPLY_SECONDS)) {
      target.acquire();
      ServerHistory history = ServerHistory.of(server, server.info("replication"));
      List<? extends Branch> branches = target.branches();
      Resumption from =
          branches.isEmpty()
              ? null
              : Resumption.of(target, branches.getLast(), history, world::trace);
      server.call("REPLCONF", "capa", "psync2");
      server.send(
          "PSYNC",
          from == null ? "?" : from.id().hex(),
          from == null ? "-1" : Long.toString(from.offset() + 1));
      String[] reply = line(server).split(" ", -1);
      world.trace("the backup gets " + String.join(" ", reply));
      ReplicationId id = new ReplicationId(reply[1]);
      Resumption resumed = reply[0].equals("+CONTINUE") ? from : null;
      long offset = resumed == null ? Long.parseLong(reply[2]) : resumed.offset();
      RestorePoint divergence = resumed == null ? null : resumed.divergence();
      TimeMark known = target.lastKnown(offset, resumed != null && divergence == null);
      if (resumed == null) {
        byte[] dataset = read(server, Integer.parseInt(line(server).substring(1)));
        target.begin(id, offset, 0, out -> out.write(dataset));
      } else if (divergence != null) {
        target.fork(divergence, id);
      }
      try (MasterClock clock =
              new MasterClock(login, address, id, known, new SourceAge(world::trace), false);
          BranchWriter writer = target.append(id)) {
        clock.poll();
        byte[] stream = read(server, Math.toIntExact(clock.firstSampledOffset() - offset));
        writer.append(stream, stream.length);
        writer.commit(clock.takeUpTo(writer.received()));
      }
      boolean isExact =
          resumed != null
              && id.equals(lastId)
              && Operator.info(master, "persistence").is("aof_enabled", "1");
      sinceLastRun.forEach(each -> backedUp.add(new Moment(each.millis(), each.keys(), isExact)));
      sinceLastRun.clear();
      lastId = id;
      lastRunMillis = now();
    }
  }

  /** Skips the empty lines by which a master keeps the link alive. */
  private static String line(RespConnection server) throws IOException {
    StringBuilder line = new StringBuilder();
    for (char next = 0; next != '\n' || line.toString().isBlank(); line.append(next)) {
      next = (char) read(server, 1)[0];
    }
    return line.toString().strip();
  }

  private static byte[] read(RespConnection server, int length) throws IOException {
    byte[] bytes = new byte[length];
    for (int at = 0; at < length; ) {
      int count = server.read(bytes, at, length - at);
      assertThat(count).as("the bytes from the master").isPositive();
      at += count;
    }
    return bytes;
  }

  @Override
  public void conclude() throws IOException {
    Collections.shuffle(backedUp, draw.random());
    Timeline timeline = Timeline.of(directory);
    for (Moment moment : backedUp.subList(0, Math.min(RESTORES, backedUp.size()))) {
      RestorePoint point;
      try {
        point = timeline.atTime(moment.millis());
      } catch (IOException refusal) {
        assertThat(moment.mustBeKnown()).as("the time must be known: %s", refusal).isFalse();
        assertThat(refusal).hasMessageMatching(".*(are not known|in a gap of the backup).*");
        continue;
      }
      assertThat(keysAt(point))
          .as("a restore to %s, which gave %s", Instant.ofEpochMilli(moment.millis()), point.time())
          .isEqualTo(moment.keys());
    }
  }

  private static Set<String> keysAt(RestorePoint point) throws IOException {
    Set<String> names = new HashSet<>();
    try (PastKeys keys = PastKeys.load(point, KeySelection.all())) {
      keys.forEach(key -> names.add(new String(key.name(), ISO_8859_1)));
    }
    names.removeIf(name -> !name.startsWith(KEY_PREFIX));
    return names;
  }
}
