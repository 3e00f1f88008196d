package dev.millrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RealRedis;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/**
 * Checks that every test that starts a server is tagged "server". {@code mvn test} skips tests with
 * that tag.
 */
@ArchTag("slow")
@AnalyzeClasses(
    packages = "dev.millrace.engine",
    importOptions = ImportOption.OnlyIncludeTests.class)
class TestsOfPartsTest {
  private static final String TAG = "server";

  @ArchTest
  static void exactlyTheTestsThatStartServersShouldBeTagged(JavaClasses classes) {
    Set<JavaClass> starting = new HashSet<>();
    ArrayDeque<JavaClass> found = new ArrayDeque<>();
    for (Class<?> starter :
        List.of(InProcessServer.class, LiveServer.class, Program.class, RealRedis.class)) {
      found.add(classes.get(starter));
    }
    while (!found.isEmpty()) {
      JavaClass one = found.remove();
      if (starting.add(one)) {
        one.getEnclosingClass().ifPresent(found::add);
        one.getDirectDependenciesToSelf().stream()
            .map(Dependency::getOriginClass)
            .forEach(found::add);
      }
    }

    assertThat(classes)
        .filteredOn(one ->
            one.getSimpleName().endsWith("Test") && !one.isEquivalentTo(TestsOfPartsTest.class))
        .allSatisfy(test ->
            assertThat(isTagged(test)).as(test.getName()).isEqualTo(starting.contains(test)));
  }

  private static boolean isTagged(JavaClass test) {
    return Arrays.stream(test.reflect().getDeclaredAnnotationsByType(Tag.class))
        .anyMatch(tag -> tag.value().equals(TAG));
  }
}
