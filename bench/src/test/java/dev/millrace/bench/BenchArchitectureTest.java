package dev.millrace.bench;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** The dependency rules of the benchmark module, which is layered on top of the engine. */
@ArchTag("slow")
@AnalyzeClasses(
    packages = "dev.millrace",
    importOptions = {ImportOption.DoNotIncludeTests.class, ImportOption.DoNotIncludeJars.class})
class BenchArchitectureTest {
  @ArchTest
  static final ArchRule MEASURES_FROM_OUTSIDE =
      classes()
          .that()
          .resideInAPackage("dev.millrace..")
          .and()
          .haveSimpleNameEndingWith("Benchmark")
          .should()
          .resideInAPackage("dev.millrace.bench")
          .because("what is measured is what others can call, not a part's inside");

  @ArchTest
  static final ArchRule RUNS_KNOW_NO_SERVER =
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.millrace.bench.applications",
              "dev.millrace.bench.commands",
              "dev.millrace.bench.comparison",
              "dev.millrace.bench.latency",
              "dev.millrace.bench.load",
              "dev.millrace.bench.replication",
              "dev.millrace.bench.servers",
              "dev.millrace.bench.sidebyside")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(
                      "dev.millrace.engine..", "dev.millrace.aof..", "dev.millrace.backlog..")
                  // The RESP client is allowed: ClientArchitectureTest ensures that it does not
                  // depend on server code.
                  .and(resideOutsideOfPackage("dev.millrace.engine.client")))
          .because("both servers are measured the same way, as processes");
}
