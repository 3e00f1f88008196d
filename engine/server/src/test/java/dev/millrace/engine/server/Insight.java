package dev.millrace.engine.server;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.JoiningSink;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.ExecutorLoop;
import dev.millrace.engine.pipeline.OutputBound;
import dev.millrace.engine.pipeline.Share;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.pipeline.Slices;
import dev.millrace.engine.plugin.OwnDataset;
import dev.millrace.engine.recovery.PastDataset;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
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
    return new PluginDataset(Environment.SYSTEM, new Config());
  }

  /** Selects the current database of a dataset created by {@link #newDataset}. */
  public static void select(OwnDataset dataset, int database) {
    get(dataset, "past", PastDataset.class).dataset().queryClient.select(database);
  }

  /** Registers a listener beside those that set the OOM score and begin a warm-up. */
  @SuppressWarnings("unchecked")
  public void onRoleChange(Runnable listener) {
    get(server, "roleWatchers", List.class).add(listener);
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
  public void afterEffect(JoiningSink listener) {
    Dispatcher dispatcher = core().dataset().dispatching.serving();
    Effects.Sink stream = get(dispatcher, "sink", Effects.Sink.class);
    Effects.Sink both =
        new Effects.Sink() {
          @Override
          public void append(int database, long address, long bytes) {
            stream.append(database, address, bytes);
            listener.append(database, address, bytes);
          }

          @Override
          public void append(int database, Longs pieces) {
            stream.append(database, pieces);
            listener.append(database, pieces);
          }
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
    ExecutorLoop executor = get(server, "executor", ExecutorLoop.class);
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
    ExecutorLoop executor = get(server, "executor", ExecutorLoop.class);
    Runnable roundEnd = get(executor, "roundEnd", Runnable.class);
    Runnable both =
        () -> {
          roundEnd.run();
          listener.run();
        };
    set(executor, "roundEnd", both);
  }

  /** Registers an action that may block, and whose time counts as that of each command. */
  public void duringCommand(Runnable action) {
    Dispatcher dispatcher = core().dataset().dispatching.serving();
    Environment real = dispatcher.environment();
    // The dispatcher reads the clock once for each command, at its end.
    InvocationHandler both =
        (_, method, arguments) -> {
          if (method.getName().equals("nanoTime")) {
            action.run();
          }
          return method.invoke(real, arguments);
        };
    Class<?>[] types = {Environment.class};
    set(dispatcher, "environment", Proxy.newProxyInstance(types[0].getClassLoader(), types, both));
  }

  /** Makes a client's commands wait at this many bytes of unread replies, instead of 64 MB. */
  public void limitUnreadReplies(long bytes) {
    Object output = get(get(server, "executor", ExecutorLoop.class), "output", Object.class);
    OutputBound smaller =
        new OutputBound() {
          @Override
          public long thresholdBytes() {
            return bytes;
          }

          @Override
          public boolean mustPause(Client client) {
            return !client.isReplica();
          }
        };
    set(get(output, "flow", Object.class), "output", smaller);
  }

  /** Gives the executor one more background task. */
  public void addTask(Slice work, Share share) {
    Slices slices = slices();
    Object[] accounts = get(slices, "accounts", Object[].class);
    Object[] more = Arrays.copyOf(accounts, accounts.length + 1);
    try {
      Constructor<?> account = accounts[0].getClass().getDeclaredConstructor(Slices.Task.class);
      account.setAccessible(true);
      more[accounts.length] = account.newInstance(new Slices.Task(work, share));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("account", e);
    }
    set(slices, "accounts", more);
  }

  /** Whether this round runs clients' commands, because nothing is owed time. */
  public boolean isClientsTurn() {
    return get(slices(), "turn", Enum.class).name().equals("CLIENTS");
  }

  private Slices slices() {
    return get(get(server, "executor", ExecutorLoop.class), "slices", Slices.class);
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
    return get(get(server, "executor", ExecutorLoop.class), "clients", Clients.class);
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
