package dev.millrace.engine.command.script;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.Mappings;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Preparation;
import dev.millrace.engine.script.GlobalArray;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaState;
import dev.millrace.engine.script.LuaText;
import dev.millrace.engine.script.Sandbox;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lazily created Lua state for scripts or for functions. A background thread creates the state,
 * so only clients that run scripts wait. The first state takes tenths of a second, because Lua's C
 * library is loaded and Java generates code for each C function. Later states take milliseconds.
 *
 * <p>If creation fails, scripts are rejected with the reason. The failure may be transient, so
 * creation is retried after a delay.
 *
 * <p>Owned by: executor thread.
 */
final class ScriptState implements Preparation, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ScriptState.class);
  private static final long RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int FIRST_REFERENCE = 1 << 22;

  private static final LuaText KEYS = new LuaText("KEYS");
  private static final LuaText ARGV = new LuaText("ARGV");

  /** A Lua state, its sandbox, and the variables through which EVAL passes arguments. */
  record Instance(LuaState lua, Sandbox sandbox, GlobalArray keys, GlobalArray argv) {
    Instance(LuaState lua, Sandbox sandbox) {
      this(lua, sandbox, sandbox.globalArray(KEYS), sandbox.globalArray(ARGV));
    }
  }

  /** Creates a Lua state; may run on any thread. */
  @FunctionalInterface
  interface Factory {
    Instance make() throws IOException;
  }

  private record Attempt(long sinceNanos, CompletableFuture<Instance> result) {
    boolean isRetryDue(long nowNanos) {
      return result.isCompletedExceptionally() && nowNanos - sinceNanos > RETRY_DELAY_NANOS;
    }
  }

  private final Environment environment;
  private final Factory factory;
  private final ArrayDeque<Integer> freeReferences = new ArrayDeque<>();
  private int nextReference = FIRST_REFERENCE;
  private @Nullable Attempt attempt;
  private @Nullable Instance current;

  ScriptState(Environment environment, Factory factory) {
    this.environment = environment;
    this.factory = factory;
  }

  /** The current state, or null if none has been created. */
  @Nullable Instance current() {
    return current;
  }

  /** Memory used by the Lua state. */
  long usedBytes() {
    return current == null ? 0 : current.lua.usedBytes();
  }

  @Override
  public boolean isDone() {
    return current != null
        || (attempt != null
            && attempt.result.isDone()
            && !attempt.isRetryDue(environment.nanoTime()));
  }

  @Override
  public void whenDone(Runnable next) {
    var _ = ensureStarted().whenComplete((_, _) -> next.run());
  }

  private CompletableFuture<Instance> ensureStarted() {
    Attempt last = attempt;
    if (last != null && !last.isRetryDue(environment.nanoTime())) {
      return last.result;
    }
    Attempt next = new Attempt(environment.nanoTime(), new CompletableFuture<>());
    attempt = next;
    environment.newThread("lua-start", () -> make(next.result)).start();
    return next.result;
  }

  private void make(CompletableFuture<Instance> result) {
    try {
      Instance instance = factory.make();
      Mappings.allocated(instance.lua::close);
      result.complete(instance);
    } catch (IOException e) {
      LOG.warn("Scripts cannot run: {}", e.getMessage());
      result.completeExceptionally(e);
    } catch (RuntimeException | Error e) {
      // The failure disables scripts but must not stop the server.
      LOG.warn("Scripts cannot run", e);
      result.completeExceptionally(e);
    }
  }

  /**
   * Returns the Lua state, and blocks if it is still being created. The executor may block here
   * while it loads function libraries from a dataset or a master. Client commands never block here,
   * because they start only after the state exists.
   *
   * @throws CommandError if the state cannot be created
   */
  Instance get() {
    Instance instance = current;
    if (instance == null) {
      try {
        instance = ensureStarted().join();
      } catch (CompletionException e) {
        Throwable why = e.getCause();
        throw new CommandError(
            "ERR Scripts cannot run here: "
                + (why instanceof IOException ? why.getMessage() : why));
      }
      current = instance;
      attempt = null;
    }
    return instance;
  }

  /** Wraps a handler that uses the state, so that no failure leaves values on Lua's stack. */
  CommandHandler guarded(CommandHandler work) {
    return call -> {
      try {
        work.run(call);
      } catch (RuntimeException | Error e) {
        if (current != null) {
          current.lua.endCall();
        }
        throw e;
      }
    };
  }

  /** Pops a function and keeps it in Lua's registry. Returns its index there. */
  int retain(long lua) {
    Integer free = freeReferences.poll();
    int reference = free == null ? nextReference++ : free;
    LuaApi.rawSetAt(lua, LuaApi.REGISTRY, reference);
    return reference;
  }

  /** Leaves a retained function to Lua's garbage collector. */
  void release(int reference) {
    long lua = get().lua.main();
    LuaApi.pushNil(lua);
    LuaApi.rawSetAt(lua, LuaApi.REGISTRY, reference);
    freeReferences.add(reference);
  }

  /** Discards the state and its contents. The next use creates a new state. */
  void discard() {
    freeReferences.clear();
    nextReference = FIRST_REFERENCE;
    Instance old = current;
    current = null;
    if (old != null) {
      // Close on a separate thread, because the state may be large.
      environment.newThread("lua-close", old.lua::close).start();
    }
  }

  @Override
  public void close() {
    if (current != null) {
      current.lua.close();
      current = null;
    }
    if (attempt != null) {
      var _ = attempt.result.thenAccept(instance -> instance.lua.close());
    }
  }
}
