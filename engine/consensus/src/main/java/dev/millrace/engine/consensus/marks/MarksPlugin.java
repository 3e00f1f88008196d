package dev.millrace.engine.consensus.marks;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.TaggedPing;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects {@link Marks} and the {@link GroupClock} to a node that runs with voters. */
public final class MarksPlugin implements Plugin {
  private static final Logger LOG = LoggerFactory.getLogger(MarksPlugin.class);

  /** The option of REPLCONF by which a follower reads the leader's clock before it syncs. */
  private static final String CLOCK_OPTION = "consensus-clock";

  private static final long UNSAVED_MILLIS_MAX = 100;
  private static final long WARNING_MILLIS = 5000;

  private boolean isOn;
  private volatile @Nullable Running running;
  private long savedLagMillis;
  private long warnedLagMillis;
  private boolean isSaving;

  private record Running(
      PluginContext server,
      GroupClock clock,
      Marks marks,
      ClockFile file,
      BackgroundThread files) {}

  @Override
  public void prepare(Config config) {
    isOn = config.consensus.isOn();
  }

  @Override
  public void initialize(PluginContext server) throws IOException {
    if (!isOn) {
      return;
    }
    Environment environment = server.machine().environment();
    GroupClock clock = new GroupClock(environment::nanoTime);
    ClockFile file = ClockFile.in(server.config().persistence.directory());
    savedLagMillis = file.read();
    if (savedLagMillis > 0) {
      clock.set(environment.currentTimeMillis() - savedLagMillis);
    }

    Marks marks = new Marks(new MarkedServer(server), clock);
    server.clock().keyspaceLag(marks::lagMillis);
    running =
        new Running(
            server, clock, marks, file, new BackgroundThread(server.jobs(), server.executor()));
  }

  private Running running() {
    return Objects.requireNonNull(running);
  }

  @Override
  public CommandHandler around(String command, CommandHandler handler) {
    if (isOn && command.equals("ping")) {
      return new TaggedPing(Mark.TAG).around(handler, call -> receive(call.text(1)));
    }
    if (isOn && command.equals("replconf")) {
      return call -> {
        if (asksForClock(call)) {
          call.reply().integer(call.nowMillis());
        } else {
          handler.run(call);
        }
      };
    }
    return handler;
  }

  private static boolean asksForClock(Call call) {
    return call.argc() == 3 && call.text(1).equalsIgnoreCase(CLOCK_OPTION);
  }

  /**
   * Applies a {@link Mark} from the leader. This waits for the end of the current executor loop
   * iteration, so that the Pub/Sub messages of that iteration are already queued in the reply gate.
   */
  private void receive(String text) {
    Mark mark = Mark.parse(text);
    Running current = running();
    if (mark != null) {
      current
          .server()
          .executor()
          .execute(() -> {
            current.marks().received(mark);
            // The leader may already have this follower's ACK for the timestamp just received. So
            // refresh the cached clock now: the very next read must use the new time.
            current.server().clock().refresh();
          });
    }
  }

  @Override
  public MasterCheck masterCheck() {
    return isOn ? this::readLeaderClock : MasterCheck.NONE;
  }

  /**
   * Reads the leader's clock before syncing, so that a follower knows it before receiving any
   * write.
   */
  private void readLeaderClock(MasterConnection leader) throws IOException {
    String reply = leader.request("REPLCONF", CLOCK_OPTION, "get");
    if (reply.matches(":\\d{1,18}")) {
      long millis = Long.parseLong(reply.substring(1));
      Running current = running();
      current.server().executor().execute(() -> current.marks().connected(millis));
    } else {
      LOG.warn(
          "The leader does not report its clock, so keys may expire early after a failover: {}",
          reply);
    }
  }

  @Override
  public List<Periodic> jobs() {
    return isOn ? List.of(_ -> running().server().executor().execute(this::tick)) : List.of();
  }

  private void tick() {
    Running current = running();
    current.marks().tick();
    long lag = lagMillis();
    if (Math.abs(lag - warnedLagMillis) > WARNING_MILLIS) {
      warnedLagMillis = lag;
      LOG.warn(
          "Keys expire by the group's clock, which is now {} ms behind this machine's: check NTP on"
              + " all nodes",
          lag);
    }
    if (!isSaving && Math.abs(lag - savedLagMillis) > UNSAVED_MILLIS_MAX) {
      save(current, lag);
    }
  }

  private void save(Running current, long lag) {
    isSaving = true;
    current
        .files()
        .run(
            () -> {
              current.file().write(lag);
              return true;
            },
            (_, failure) -> {
              isSaving = false;
              savedLagMillis = lag;
              if (failure != null) {
                LOG.warn(
                    "Cannot save consensus.clock, so keys may expire early if this node restarts"
                        + " and is elected: {}",
                    failure.toString());
              }
            });
  }

  private long lagMillis() {
    return running().clock().lagMillis(running().server().clock().wallMillis());
  }

  @Override
  public List<InfoSection> sections() {
    return isOn
        ? List.of(InfoSection.of("Clock", out -> out.field("consensus_clock_lag_ms", lagMillis())))
        : List.of();
  }

  @Override
  public void close() {
    Running current = running;
    if (current != null) {
      current.files().close();
    }
  }
}
