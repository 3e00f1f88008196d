package dev.millrace.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import redis.clients.jedis.Jedis;

/**
 * Each test runs sample test classes in a nested JUnit launcher, and checks which server they
 * received.
 */
@Timeout(60)
@Tag("server")
class MillraceExtensionTest {
  private static final List<Millrace> USED = new ArrayList<>();

  @ExtendWith(MillraceExtension.class)
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  static class Outer {
    Outer(Millrace server) {
      use(server);
    }

    @BeforeAll
    static void before(Millrace server) {
      use(server);
    }

    @Nested
    class Inner {
      @Test
      void nested(Millrace server) {
        use(server);
      }
    }

    @AfterAll
    static void after(Millrace server) {
      use(server);
    }
  }

  abstract static class ByParameter {
    @RegisterExtension static final MillraceExtension MILLRACE = new MillraceExtension();

    @Test
    void inherited(Millrace server) {
      use(server);
    }
  }

  static class FirstByParameter extends ByParameter {}

  static class SecondByParameter extends ByParameter {}

  abstract static class ByAccessor {
    @RegisterExtension static final MillraceExtension MILLRACE = new MillraceExtension();

    @Test
    void inherited() {
      use(MILLRACE.server());
    }
  }

  static class FirstByAccessor extends ByAccessor {}

  static class SecondByAccessor extends ByAccessor {}

  @BeforeEach
  void forgetServers() {
    USED.clear();
  }

  @Test
  void shouldShareOneServerWithinATestClass() {
    run(Outer.class);

    assertThat(USED).hasSize(4).containsOnly(USED.getFirst());
  }

  @Test
  void shouldGiveEachClassAServerOfItsOwn() {
    run(FirstByParameter.class, SecondByParameter.class);

    assertThat(USED).hasSize(2).doesNotHaveDuplicates();
  }

  @Test
  void subclassesShouldGetTheSameServerFromAnInheritedExtensionField() {
    run(FirstByAccessor.class, SecondByAccessor.class);

    assertThat(USED).hasSize(2).containsOnly(USED.getFirst());
  }

  private static void use(Millrace server) {
    try (Jedis client = MillraceTest.connect(server)) {
      assertThat(client.ping()).isEqualTo("PONG");
    }
    USED.add(server);
  }

  /**
   * Runs the given test classes. Asserts that they pass, and that the directories of their servers
   * are deleted afterwards.
   */
  private static void run(Class<?>... classes) {
    LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
    for (Class<?> type : classes) {
      request.selectors(DiscoverySelectors.selectClass(type));
    }
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create().execute(request.build(), listener);

    assertThat(listener.getSummary().getFailures())
        .map(failure -> failure.getException())
        .isEmpty();
    assertThat(USED).allSatisfy(server -> assertThat(server.directory()).doesNotExist());
  }
}
