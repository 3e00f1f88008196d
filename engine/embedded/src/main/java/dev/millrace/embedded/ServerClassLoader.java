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
 * Loads the server and its libraries from the {@link BundledJars}, isolated from the application's
 * class path (docs/decisions/0036). Only the JDK and, if present, the application's SLF4J are
 * shared. Sharing SLF4J sends the server log to the application's log.
 *
 * <p>Threads: any.
 */
final class ServerClassLoader extends ClassLoader {
  /**
   * The package of the classes that connect the public API to the engine. This loader must define
   * them itself, so that they can see the engine's classes.
   */
  static final String ISOLATED = "dev.millrace.embedded.isolated.";

  private static @Nullable ServerClassLoader shared;

  static {
    registerAsParallelCapable();
  }

  private final BundledJars jars;
  private final boolean sharesLogging;

  /**
   * Creates the loader with the application's class loader as its parent. Log4j needs that, because
   * it finds the application's configuration by walking up the parents. Unlike most loaders, this
   * one does not generally delegate to its parent.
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

  /**
   * Initializes SLF4J on the caller's thread, because logging libraries find their configuration
   * through the context class loader.
   */
  private void initializeLogging() {
    try {
      loadClass("org.slf4j.LoggerFactory").getMethod("getILoggerFactory").invoke(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot initialize SLF4J", e);
    }
  }

  /**
   * Runs work on a new thread whose context class loader is this loader, and waits for the result.
   * {@code ServiceLoader} then finds the server's plugins, and the server's threads inherit the
   * loader.
   *
   * <p>If the caller is interrupted, the work continues and the caller's interrupt flag stays set.
   * Interrupting the work would close files and leave the server half started or half stopped.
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
