package dev.millrace.engine.process;

import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has a signal to this process do something else than end it: {@code sun.misc.Signal}, which the
 * compiler lets nobody name without a warning.
 *
 * <p>Threads: any.
 */
final class ProcessSignal {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessSignal.class);

  private ProcessSignal() {}

  /**
   * From now on a signal does this, in a thread of its own each time.
   *
   * @param name without SIG, as {@code TERM}
   */
  static void heed(String name, Runnable action) {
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

  /** From now on a signal does nothing. */
  static void ignore(String name) {
    handle(name, handler -> handler.getField("SIG_IGN").get(null));
  }

  /** Gives what is to be called, or stands for what the system does, as the JDK's type. */
  private interface Handling {
    Object by(Class<?> handler) throws ReflectiveOperationException;
  }

  private static void handle(String name, Handling handling) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      signal
          .getMethod("handle", signal, handler)
          .invoke(
              null, signal.getConstructor(String.class).newInstance(name), handling.by(handler));
    } catch (ReflectiveOperationException e) {
      // As with -Xrs, by which somebody has the JVM leave signals to the system.
      LOG.warn(
          "cannot install a handler for SIG{}, so its default action applies: {}",
          name,
          String.valueOf(e.getCause()));
    }
  }
}
