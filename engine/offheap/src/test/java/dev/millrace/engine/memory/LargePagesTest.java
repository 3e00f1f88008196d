package dev.millrace.engine.memory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.ClassNameFilter.excludeClassNamePatterns;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectPackage;

import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Repeats the allocator's tests in a JVM that sees the pages of an arm64 kernel. */
@Tag("slow")
class LargePagesTest {
  @ParameterizedTest
  @ValueSource(longs = {16 << 10, 64 << 10})
  void theAllocatorsTestsShouldPassWithLargerPages(long bytes, @TempDir Path directory)
      throws Exception {
    // Pages smaller than the real ones cannot be imitated.
    long pageBytes = Math.max(bytes, Pages.PAGE_BYTES);
    String library = directory.resolve("pages.so").toString();
    String source = "src/test/resources/large-pages.c";
    run(
        List.of(
            "cc", "-O2", "-shared", "-fPIC", "-DPAGE=" + pageBytes, "-o", library, source, "-ldl"));

    List<String> java = new ArrayList<>(List.of("env", "LD_PRELOAD=" + library));
    java.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    java.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    java.addAll(List.of("-cp", System.getProperty("java.class.path"), getClass().getName()));

    assertThat(run(java)).containsPattern("pages of " + pageBytes + ": [1-9]\\d+ passed, 0 failed");
  }

  private static String run(List<String> command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  static void main() {
    SummaryGeneratingListener results = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectPackage(LargePagesTest.class.getPackageName()))
                .filters(
                    excludeClassNamePatterns(
                        ".*(LargePages|RealText|Decimal|Longs|SlotHashing)Test"),
                    TagFilter.excludeTags("long"))
                .build(),
            results);
    PrintWriter out = new PrintWriter(System.out, true, UTF_8);
    results.getSummary().printFailuresTo(out);
    out.printf(
        "pages of %d: %d passed, %d failed%n",
        Pages.PAGE_BYTES,
        results.getSummary().getTestsSucceededCount(),
        results.getSummary().getTotalFailureCount());
  }
}
