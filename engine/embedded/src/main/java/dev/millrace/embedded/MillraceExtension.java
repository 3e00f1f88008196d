package dev.millrace.embedded;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * One server for all tests of a class and of its {@code @Nested} classes. Tests, constructors and
 * lifecycle methods get it as a parameter. It is closed after the class's {@code @AfterAll}.
 *
 * <pre>{@code
 * @ExtendWith(MillraceExtension.class)
 * class AccountsTest {
 *   @Test
 *   void shouldKeepTheBalance(Millrace server) { … }
 * }
 * }</pre>
 *
 * <p>With directives: {@code @RegisterExtension static final MillraceExtension MILLRACE = new
 * MillraceExtension(Millrace.with("maxmemory", "100mb"));}
 */
public final class MillraceExtension
    implements BeforeAllCallback, AfterAllCallback, ParameterResolver {
  private enum Lifetime {
    TEST_CLASS,
    TEST_RUN
  }

  private final Supplier<Millrace> start;
  private final Set<String> runningClasses = new HashSet<>();
  private Lifetime lifetime = Lifetime.TEST_CLASS;
  private @Nullable Millrace server;

  /** Creates an extension whose server runs in a temporary directory. */
  public MillraceExtension() {
    start = Millrace::start;
  }

  /** Creates an extension whose server uses the given configuration. */
  public MillraceExtension(Millrace.Setup setup) {
    start = setup::start;
  }

  /**
   * The server, for code that cannot take it as a parameter, such as Spring's
   * {@code @DynamicPropertySource}. It is started if necessary.
   *
   * <p>From this call on, the server stays up until the end of the test run: Spring caches an
   * application context, with the server's address, for later test classes.
   */
  public synchronized Millrace server() {
    lifetime = Lifetime.TEST_RUN;
    return started();
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    runningClasses.add(context.getUniqueId());
    startedFor(context);
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) {
    runningClasses.remove(context.getUniqueId());
    if (runningClasses.isEmpty() && lifetime == Lifetime.TEST_CLASS) {
      stop();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Millrace.class;
  }

  @Override
  public synchronized Object resolveParameter(
      ParameterContext parameter, ExtensionContext context) {
    return startedFor(context);
  }

  private Millrace startedFor(ExtensionContext context) {
    context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL).put(this, new EndOfRun());
    return started();
  }

  private Millrace started() {
    if (server == null) {
      server = start.get();
    }
    return server;
  }

  private synchronized void stop() {
    Millrace running = server;
    server = null;
    if (running != null) {
      running.close();
    }
  }

  /** Stops the server when JUnit closes this resource at the end of the test run. */
  @SuppressWarnings("deprecation") // Before 5.13, JUnit closes only a CloseableResource.
  private final class EndOfRun implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() {
      stop();
    }
  }
}
