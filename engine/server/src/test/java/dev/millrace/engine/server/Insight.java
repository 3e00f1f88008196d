package dev.millrace.engine.server;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.Executor;
import dev.millrace.engine.plugin.OwnDataset;
import dev.millrace.engine.recovery.PastDataset;
import java.lang.reflect.Field;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets a simulation observe a server's executor. Register the listeners before the server starts.
 * This class installs them by reflection, so that the production code needs no hook on its hot
 * path.
 */
public final class Insight {

  private static final int MORE_BLOCKS = 500;

  private final Server server;
  private final Subsystems subsystems;

  public Insight(Server server) {
    this.server = server;
    this.subsystems = get(server, "subsystems", Subsystems.class);
  }

  /**
   * Creates an empty dataset that supports all commands but has no AOF, recovery or replication.
   */
  public static OwnDataset newDataset() {
    return new PluginDataset(new Config());
  }

  /** Selects the current database of a dataset created by {@link #newDataset}. */
  public static void select(OwnDataset dataset, int database) {
    get(dataset, "past", PastDataset.class).dataset().queryClient.select(database);
  }

  public Core core() {
    return subsystems.core();
  }

  public Storage storage() {
    return subsystems.storage();
  }

  /**
   * Registers a listener that is called right after each command is propagated to the replication
   * stream.
   */
  public void afterEffect(Effects.Sink listener) {
    Dispatcher dispatcher = core().dataset().dispatching.serving();
    Effects.Sink stream = get(dispatcher, "sink", Effects.Sink.class);
    Effects.Sink both =
        (database, address, bytes) -> {
          stream.append(database, address, bytes);
          listener.append(database, address, bytes);
        };
    set(dispatcher, "sink", both);
    set(dispatcher.transactions(), "sink", both);
    set(get(dispatcher, "waiters", Object.class), "sink", both);
  }

  /**
   * Registers a listener that runs at the end of each iteration of the executor's loop. The writes
   * of that iteration are then in the replication stream, but their replies have not been sent yet.
   */
  public void afterRound(Runnable listener) {
    Executor executor = get(server, "executor", Executor.class);
    Runnable wakeLoops = get(executor, "network", Runnable.class);
    Runnable both =
        () -> {
          listener.run();
          wakeLoops.run();
        };
    set(executor, "network", both);
  }

  /** Registers a listener that runs just before the executor takes a round's replies. */
  public void beforeReplies(Runnable listener) {
    Executor executor = get(server, "executor", Executor.class);
    Runnable roundEnd = get(executor, "roundEnd", Runnable.class);
    Runnable both =
        () -> {
          roundEnd.run();
          listener.run();
        };
    set(executor, "roundEnd", both);
  }

  /**
   * Makes defragmentation also move the blocks that follow one which is worth moving. The few
   * values of a simulated dataset never fill a slab, so they would otherwise stay in place. Their
   * number is limited, because passes repeat for as long as they move something.
   */
  public void defragmentMoreBlocks() {
    BlockMover mover = get(core().dataset().keyspace.defrag(), "mover", BlockMover.class);
    LongPredicate isWorthMoving = get(mover, "chosen", LongPredicate.class);
    int[] left = {0};
    LongPredicate more =
        block -> {
          left[0] = isWorthMoving.test(block) ? MORE_BLOCKS : Math.max(0, left[0] - 1);
          return left[0] > 0;
        };
    set(mover, "chosen", more);
  }

  public Clients clients() {
    return get(get(server, "executor", Executor.class), "clients", Clients.class);
  }

  /** The client whose command is running, or null during the server's own work. */
  public @Nullable Client currentClient() {
    return get(core().dataset().dispatching.serving(), "call", Call.class).current();
  }

  static <T> T get(Object owner, String name, Class<T> type) {
    try {
      return type.cast(field(owner, name).get(owner));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }

  static void set(Object owner, String name, Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
