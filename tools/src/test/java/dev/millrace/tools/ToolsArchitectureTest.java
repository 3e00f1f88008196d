package dev.millrace.tools;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/**
 * The dependency rules of this module. Before you allow another package, check that the new
 * dependency fits the layering of the modules.
 */
@ArchTag("slow")
@AnalyzeClasses(
    packages = "dev.millrace.tools",
    importOptions = ImportOption.DoNotIncludeTests.class)
class ToolsArchitectureTest {
  @ArchTest
  static final ArchRule USES_THE_MODULES_BELOW_AND_FEW_LIBRARIES =
      classes()
          .that()
          .resideInAPackage("dev.millrace.tools..")
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              "dev.millrace.tools..",
              "dev.millrace.engine..",
              "dev.millrace.aof..",
              "dev.millrace.backlog",
              "dev.millrace.process",
              "java..",
              "picocli",
              "javax.net.ssl",
              "com.sun.net.httpserver",
              "software.amazon.awssdk..",
              "org.HdrHistogram",
              "com.google.gson..",
              "io.prometheus.metrics.model.snapshots",
              "org.apache.datasketches.frequencies",
              "org.jspecify.annotations");

  @ArchTest
  static final ArchRule ONLY_THE_S3_CLIENT_USES_THE_SDK =
      noClasses()
          .that()
          .resideOutsideOfPackage("..store.s3")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("software.amazon..");

  /**
   * Some credential and region providers of the AWS SDK can call a metadata service without the
   * user's consent. The tools must not use those providers.
   */
  @ArchTest
  static final ArchRule NO_DEFAULT_CHAIN_OF_THE_SDK_IS_USED =
      noClasses()
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              "software\\.amazon\\..*\\.(Default(Credentials|AwsRegion)|ProfileCredentials|(Sts)?WebIdentityTokenFile|InstanceProfileRegion).*");

  /**
   * Only the demo may use ServerProcess, because loading that class during shutdown would make a
   * tool fail. The class registers a shutdown hook on first use, and the JVM rejects new hooks
   * after SIGTERM.
   */
  @ArchTest
  static final ArchRule ONLY_THE_DEMO_USES_SERVER_PROCESS =
      noClasses()
          .that()
          .resideOutsideOfPackage("..demo..")
          .should()
          .dependOnClassesThat()
          .haveSimpleName("ServerProcess");
}
