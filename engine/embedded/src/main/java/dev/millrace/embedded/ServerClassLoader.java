package dev.millrace.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads the server and its libraries from the {@link BundledJars}, and hides the application's
 * class path from them (docs/decisions/0036). They share only the JDK with the application, and
 * SLF4J if the application has it, so that the server log goes where the application's log goes.
 *
 * <p>Threads: any.
 */
final class ServerClassLoader extends ClassLoader {
  /** The package of this artifact whose classes use the engine. */
  static final String ISOLATED = "dev.millrace.embedded.isolated.";

  private static @Nullable ServerClassLoader shared;

  static {
    registerAsParallelCapable();
  }

  private final BundledJars jars;
  private final boolean sharesLogging;

  /**
   * The application's loader is the parent although nothing is delegated to it by default: Log4j
   * finds the application's configuration by walking up the parents.
   */
  private ServerClassLoader(ClassLoader application) throws IOException {
    super("millrace", application);
    jars = BundledJars.open(application);
    sharesLogging = application.getResource("org/slf4j/LoggerFactory.class") != null;
  }

  /** The loader of all embedded servers: classes and native libraries are loaded only once. */
  static synchronized ServerClassLoader shared() throws IOException {
    if (shared == null) {
      shared = new ServerClassLoader(ServerClassLoader.class.getClassLoader());
      shared.initializeLogging();
    }
    return shared;
  }

  /** Logging libraries look for their configuration through the context class loader. */
  private void initializeLogging() {
    try {
      loadClass("org.slf4j.LoggerFactory").getMethod("getILoggerFactory").invoke(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot initialize SLF4J", e);
    }
  }

  /**
   * Runs work on a new thread that has this as its context class loader, and waits for the result.
   * {@code ServiceLoader} then finds the server's plugins, and the server's threads inherit the
   * loader. An interrupt of the caller stays pending and does not reach the work, where it would
   * close files and leave a server half started or half stopped.
   */
  <T> T call(Supplier<T> work) {
    try {
      return CompletableFuture.supplyAsync(work, this::startThread).join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case RuntimeException cause -> throw cause;
        case Error cause -> throw cause;
        case null, default -> throw e;
      }
    }
  }

  private void startThread(Runnable work) {
    Thread thread = Thread.ofPlatform().name("millrace-control").unstarted(work);
    thread.setContextClassLoader(this);
    thread.start();
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (sharesLogging && name.startsWith("org.slf4j.")) {
      return getParent().loadClass(name);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    String file = name.replace('.', '/') + ".class";
    URL source = name.startsWith(ISOLATED) ? getParent().getResource(file) : getResource(file);
    if (source == null) {
      return getPlatformClassLoader().loadClass(name);
    }
    try (InputStream in = source.openStream()) {
      byte[] code = in.readAllBytes();
      return defineClass(name, code, 0, code.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  @Override
  public @Nullable URL getResource(String name) {
    List<URL> found = jars.find(name);
    return found.isEmpty() ? null : found.getFirst();
  }

  @Override
  public Enumeration<URL> getResources(String name) {
    return Collections.enumeration(jars.find(name));
  }
}
