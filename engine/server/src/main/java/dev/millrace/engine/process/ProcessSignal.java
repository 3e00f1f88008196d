package dev.millrace.engine.process;

import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs signal handlers through {@code sun.misc.Signal}. Uses reflection, because a direct
 * reference causes a compiler warning.
 *
 * <p>Threads: any.
 */
final class ProcessSignal {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessSignal.class);

  private ProcessSignal() {}

  /**
   * Runs {@code action} on a new thread each time the signal arrives.
   *
   * @param name without SIG, such as {@code TERM}
   */
  static void register(String name, Runnable action) {
    handle(
        name,
        handler ->
            Proxy.newProxyInstance(
                ProcessSignal.class.getClassLoader(),
                new Class<?>[] {handler},
                (proxy, method, arguments) -> {
                  action.run();
                  return null;
                }));
  }

  /** Ignores the signal from now on. */
  static void ignore(String name) {
    handle(name, handler -> handler.getField("SIG_IGN").get(null));
  }

  /** Produces a {@code sun.misc.SignalHandler}: a callback, or a constant such as SIG_IGN. */
  private interface HandlerFactory {
    Object create(Class<?> handler) throws ReflectiveOperationException;
  }

  private static void handle(String name, HandlerFactory factory) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      signal
          .getMethod("handle", signal, handler)
          .invoke(
              null, signal.getConstructor(String.class).newInstance(name), factory.create(handler));
    } catch (ReflectiveOperationException e) {
      // This happens with -Xrs, for example, which disables the JVM's signal handling.
      LOG.warn(
          "cannot install a handler for SIG{}, so its default action applies: {}",
          name,
          String.valueOf(e.getCause()));
    }
  }
}
