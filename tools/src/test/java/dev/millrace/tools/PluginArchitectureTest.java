package dev.millrace.tools;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Base64;
import java.util.stream.Stream;

/**
 * Checks that each plugin imports only the Millrace packages on its allow-list. We want these lists
 * to get shorter. Before you add a package, check whether a command or {@code PluginContext} can
 * provide what the plugin needs.
 *
 * <p>The test lives in this module because it needs all plugins on the class path.
 */
@ArchTag("slow")
@AnalyzeClasses(
    packages = "dev.millrace.engine",
    importOptions = ImportOption.DoNotIncludeTests.class)
class PluginArchitectureTest {
  private static final String E = "dev.millrace.engine.";

  @ArchTest
  static final ArchRule WEB =
      plugin(
          "web",
          "aof backlog command config offline persistence pipeline protocol recovery replication");

  @ArchTest
  static final ArchRule JSON =
      plugin("json", "backlog command config keyspace memory protocol struct value");

  @ArchTest
  static final ArchRule BLOOM =
      plugin("bloom", "command config keyspace memory protocol struct value");

  @ArchTest
  static final ArchRule TIMESERIES =
      plugin("timeseries", "admin command config keyspace memory protocol struct value");

  @ArchTest
  static final ArchRule SENTINEL =
      plugin(
          "sentinel",
          "backlog admin client command config glob net pipeline promotion protocol pubsub statefile");

  @ArchTest
  static final ArchRule CHANGES =
      plugin(
          "changes",
          "aof backlog admin command config following keyspace memory net persistence protocol"
              + " recovery replication rewrite snapshot value");

  @ArchTest
  static final ArchRule CONSENSUS =
      plugin(
          "consensus",
          "aof backlog admin command config following keyspace net persistence pipeline protocol"
              + " pubsub replication value");

  @ArchTest
  static final ArchRule CLUSTER =
      plugin(
          "cluster",
          "aof backlog admin client command config following keyspace memory net pipeline promotion protocol pubsub replication rewrite snapshot statefile struct value");

  /** An embedded server may run on a JVM with CVE-2026-114938. */
  @ArchTest
  static final ArchRule NOTHING_USES_THE_BASE64_DECODER_OF_THE_JDK =
      noClasses().should().dependOnClassesThat().areAssignableTo(Base64.Decoder.class);

  private static ArchRule plugin(String name, String allowed) {
    String[] packages =
        Stream.of((name + " plugin " + allowed).split(" "))
            .map(each ->
                (each.equals("aof") || each.equals("backlog") ? "dev.millrace." : E) + each + "..")
            .toArray(String[]::new);
    return classes()
        .that()
        .resideInAPackage(E + name + "..")
        .should()
        .onlyDependOnClassesThat(
            JavaClass.Predicates.resideOutsideOfPackage("dev.millrace..")
                .or(JavaClass.Predicates.resideInAnyPackage(packages)));
  }
}
