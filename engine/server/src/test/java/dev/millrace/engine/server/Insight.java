package dev.millrace.engine.server;

import dev.millrace.engine.command.Effects;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.part.OwnDataset;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.Executor;
import dev.millrace.engine.recovery.PastDataset;
import java.lang.reflect.Field;

/**
 * Lets a simulation watch the executor of a server that has not started yet. It goes through
 * reflection, so that the production code needs no hook on its hot path.
 */
public final class Insight {

  private final Server server;
  private final Subsystems subsystems;

  public Insight(Server server) {
    this.server = server;
    this.subsystems = get(server, "subsystems", Subsystems.class);
  }

  /** An empty dataset with all commands, and no AOF, recovery or replication. */
  public static OwnDataset newDataset() {
    return new DatasetOfPart(new Config());
  }

  /** Selects the database in which a {@link #newDataset} runs commands. */
  public static void select(OwnDataset dataset, int database) {
    get(dataset, "past", PastDataset.class).dataset().asking.select(database);
  }

  public Core core() {
    return subsystems.core();
  }

  public Storage storage() {
    return subsystems.storage();
  }

  /** Calls the listener right after each effect has been offered to the stream. */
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

  /** Calls the listener after each round, when its writes are published and before any reply. */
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

  private static <T> T get(Object owner, String name, Class<T> type) {
    try {
      return type.cast(field(owner, name).get(owner));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }

  private static void set(Object owner, String name, Object value) {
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
