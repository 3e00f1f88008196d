package dev.millrace.engine.server;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.warmup.Host;
import dev.millrace.engine.warmup.WarmUp;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;

/** Shows a server to the {@link WarmUp}, and wires its temporary servers. Any thread. */
record WarmUpHost(Subsystems server, CurrentLink link, AtomicReference<WarmUp.State> state)
    implements Host {
  /** Above the rate that postpones rewrites, which a calm load of large values reaches. */
  private static final long BUSY_BYTES_PER_SECOND = 8 << 20;

  @Override
  public Config config() {
    return server.core().config();
  }

  @Override
  public String transport() {
    return server.listeners().network().transportName();
  }

  @Override
  public boolean isReplica() {
    return link.isSet();
  }

  @Override
  public boolean isCurrentReplica() {
    return server.following().isCurrent();
  }

  @Override
  public boolean isBusy() {
    return server.storage().peakBytesPerSecond() >= BUSY_BYTES_PER_SECOND
        || (link.isConnected() && !isCurrentReplica())
        || server.core().loading().isInProgress()
        || server.core().shutdown().isInProgress();
  }

  @Override
  public void report(WarmUp.State next) {
    state.set(next);
  }

  @Override
  public Guest newGuest(Machine machine, Configurer configurer, Runnable onFatal)
      throws IOException, ConfigFileException {
    Plugins plugins = Plugins.load();
    Config config = new Config(Mode.STANDALONE, plugins::declare);
    configurer.configure(config);
    Server guest = new Server(machine, config, plugins, Supervision.NONE, onFatal, () -> {});
    return new Temporary(guest, config().persistence.appendonly.value());
  }

  private record Temporary(Server server, boolean repliesAwaitAof) implements Guest {
    @Override
    public void start() throws IOException {
      server.start();
    }

    @Override
    public void writeBase() {
      Subsystems parts = server.warmUpHost().server;
      BaseRequests requests = parts.storage().baseRequests();
      parts
          .core()
          .requests()
          .submit(() -> {
            if (repliesAwaitAof) {
              parts.storage().lifeCycle().awaitAnyAof();
            }
            requests.startForReplicas();
            boolean _ = requests.startForFullSync(parts.core().clock().getAsLong());
          });
    }

    @Override
    public void stop() throws IOException, InterruptedException {
      server.stop();
    }
  }
}
