package dev.millrace.engine.cluster;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.cluster.state.Connection;
import dev.millrace.engine.cluster.state.Link;
import dev.millrace.engine.cluster.state.World;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The production {@link World}: system clock, real sockets and the cluster config file.
 *
 * <p>Owned by: executor thread.
 */
final class SystemWorld implements World {
  private final Environment environment;
  private final SplittableRandom random;
  private final long startMillis;
  private final long startNanos;
  private final NodeFile file;
  private @Nullable Bus bus;
  private @Nullable OffExecutor files;

  SystemWorld(Environment environment, NodeFile file) {
    this.environment = environment;
    this.file = file;
    random = environment.newRandom();
    startMillis = environment.currentTimeMillis();
    startNanos = environment.nanoTime();
  }

  /** Supplies the cluster bus and the background writer for nodes.conf, once the server exists. */
  void attach(Bus sockets, OffExecutor writer) {
    bus = sockets;
    files = writer;
  }

  @Override
  public long now() {
    return startMillis + TimeUnit.NANOSECONDS.toMillis(environment.nanoTime() - startNanos);
  }

  @Override
  public int random(int bound) {
    return random.nextInt(bound);
  }

  @Override
  public Connection connect(String ip, int busPort, Link link) {
    return Objects.requireNonNull(bus).connect(ip, busPort, link);
  }

  @Override
  public void save(String content, Consumer<@Nullable String> then) {
    Objects.requireNonNull(files)
        .run(
            () -> file.write(content),
            (written, failure) ->
                then.accept(failure == null ? null : String.valueOf(failure.getMessage())));
  }
}
