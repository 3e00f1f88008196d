package dev.millrace.engine;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.conditions.ArchConditions.be;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.constructors;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Enforces the rules of ARCHITECTURE.md that the modules do not. Think hard before changing one.
 */
@ArchTag("slow")
@AnalyzeClasses(
    packages = "dev.millrace.engine",
    importOptions = {ImportOption.DoNotIncludeTests.class, EngineArchitectureTest.NoTestJars.class})
class EngineArchitectureTest {
  private static final String E = "dev.millrace.engine.";

  /** ArchUnit recognizes tests by their directory, and lower modules' fixtures come as jars. */
  static final class NoTestJars implements ImportOption {
    @Override
    public boolean includes(Location location) {
      return !location.contains("-tests.jar");
    }
  }

  /**
   * The packages of the server's subsystems, lowest layer first, as in ARCHITECTURE.md. No other
   * package may depend on them.
   */
  private static final List<String> SUBSYSTEMS =
      List.of(
          "core",
          "recovery",
          "persistence",
          "replication",
          "following",
          "limits",
          "startup",
          "process",
          "plugin",
          "offline",
          "warmup",
          "server");

  @ArchTest
  static final ArchRule keyspaceDoesNotDependOnValuesOrSnapshots =
      noClasses()
          .that()
          .resideInAPackage(E + "keyspace..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(E + "value..", E + "snapshot..");

  @ArchTest
  static final ArchRule valuesDoNotDependOnSnapshots =
      noClasses()
          .that()
          .resideInAPackage(E + "value..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage(E + "snapshot..");

  /** Oracle's JDK refuses the ciphers of a provider whose jar is not signed, as ours is not. */
  @ArchTest
  static final ArchRule nothingUsesTheJceProviderOfBouncyCastle =
      noClasses().should().dependOnClassesThat().resideInAPackage("org.bouncycastle.jce.provider");

  @ArchTest
  static final ArchRule protocolDoesNotDependOnNetwork =
      noClasses()
          .that()
          .resideInAPackage(E + "protocol..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage(E + "net..");

  @ArchTest
  static void eachSubsystemIsUsedOnlyByHigherLayers(JavaClasses classes) {
    for (int i = 0; i < SUBSYSTEMS.size(); i++) {
      String[] allowed =
          SUBSYSTEMS.subList(i, SUBSYSTEMS.size()).stream()
              .map(name -> E + name + "..")
              .toArray(String[]::new);
      noClasses()
          .that()
          .resideOutsideOfPackages(allowed)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(E + SUBSYSTEMS.get(i) + "..")
          .check(classes);
    }
  }

  @ArchTest
  static void subsystemsExposeOnlyTheListedClasses(JavaClasses classes) {
    Map<String, List<String>> exposed =
        Map.of(
            "following", List.of("Following", "RoleGuard", "ConfiguredLink"),
            "limits", List.of("Limits"),
            "startup", List.of("Startup", "StartLoading"),
            "process",
                List.of(
                    "OwnProcess",
                    "Supervision",
                    "StopSignals",
                    "OomScore",
                    "ProcessList",
                    "StandardOutputLog",
                    "DnsCache"),
            "offline",
                List.of(
                    "BaseSurvey",
                    "SelectedDatabase",
                    "RestoredManifest",
                    "KeySelection",
                    "PastStream",
                    "PastKeys",
                    "StreamCheck",
                    "StreamKeys",
                    "StreamChanges",
                    "SegmentDecoder",
                    "PayloadComparison",
                    "ToolConfig",
                    "KeyBatches",
                    "RdbFile",
                    "StreamWrites",
                    "KeyPrefixes",
                    "WritesByPrefix"),
            "warmup", List.of("WarmUp", "Host"),
            "server",
                List.of("Server", "ServerTables", "MillraceServer", "GracefulShutdown", "Exit"));
    exposed.forEach((name, expected) ->
        assertThat(
                topLevelOf(classes, name)
                    .filter(one -> one.getModifiers().contains(JavaModifier.PUBLIC))
                    .map(JavaClass::getSimpleName))
            .as("the public classes of " + name)
            .containsExactlyInAnyOrderElementsOf(expected));
  }

  @ArchTest
  static void theServerPackageStaysSmall(JavaClasses classes) {
    assertThat(topLevelOf(classes, "server")).hasSizeBetween(1, 40);
  }

  private static Stream<JavaClass> topLevelOf(JavaClasses classes, String name) {
    return classes.getPackage(E + name).getClasses().stream()
        .filter(one -> one.isTopLevelClass() && !one.isArray());
  }

  @ArchTest
  static final ArchRule onlySubsystemEntryPointsDependOnCore =
      noClasses()
          .that()
          .resideOutsideOfPackages(E + "core", E + "server")
          .and()
          .haveNameNotMatching(
              ".*\\.(Storage|StorageShutdown|Serving|Following|Limits|Startup|StartLoading)")
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName(E + "core.Core");

  /**
   * Classes whose job is to call many others in the right order. Name such a class here, rather
   * than bundle its parameters or take one collaborator out of another.
   */
  private static final String WITH_MANY_COLLABORATORS =
      ".*\\.(StorageShutdown|MasterStreamQueue|LinkFollower)";

  @ArchTest
  static final ArchRule noConstructorHasTenParameters =
      constructors()
          .that()
          .areDeclaredInClassesThat()
          .areNotRecords()
          .and()
          .areDeclaredInClassesThat()
          .haveNameNotMatching(WITH_MANY_COLLABORATORS)
          .should(
              be(describe("of at most nine parameters", one -> one.getParameters().size() < 10)));

  @ArchTest
  static final ArchRule l6_theHotPathOpensNoFiles =
      noClasses()
          .that()
          .resideInAnyPackage(
              E + "memory..",
              E + "struct..",
              E + "keyspace..",
              E + "value..",
              E + "command..",
              E + "protocol..",
              E + "pipeline..",
              E + "pubsub..",
              E + "tracking..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(
                      "java.nio.file..",
                      "java.nio.channels..",
                      "java.net..",
                      "java.util.concurrent.locks..")
                  // The Path class is allowed, because it does no I/O.
                  .and(not(equivalentTo(Path.class))))
          .because("the executor never waits: no file, no socket, no lock");

  @ArchTest
  static final ArchRule dataFilesAreReachedOnlyThroughTheConfiguredDirectory =
      noClasses()
          .that()
          .resideInAnyPackage(
              E + "recovery..",
              E + "persistence..",
              E + "replication..",
              E + "following..",
              E + "startup..",
              E + "statefile..")
          // These classes may create their own Path objects. They use such a path only as a label
          // or to read /proc, never to open a data file.
          .and()
          .haveNameNotMatching(".*\\.(Bases|AofCreator|PreviousLog|AgeFile)")
          .should()
          .callMethod(Path.class, "of", String.class, String[].class)
          .orShould()
          .callMethod(Path.class, "toFile")
          .orShould()
          .dependOnClassesThat()
          .belongToAnyOf(File.class, FileSystems.class, Paths.class)
          .because("the simulation replaces the file system of that directory");

  @ArchTest
  static final ArchRule packagesFormNoCycle =
      slices().matching("dev.millrace.engine.(*)..").should().beFreeOfCycles();

  /** The packages of engine/replication, lowest layer first, as in ARCHITECTURE.md. */
  private static final List<String> REPLICATION_PACKAGES =
      List.of(
          "recovery.stream",
          "recovery",
          "persistence.files",
          "persistence.stream",
          "persistence.rdb",
          "persistence.lifecycle",
          "persistence.rewrite",
          "persistence.pressure",
          "persistence",
          "replication.absent",
          "replication.attached",
          "replication.resync",
          "replication.role",
          "replication.forecast",
          "replication.command",
          "replication",
          "following.connection",
          "following.link",
          "following.state",
          "following.age",
          "following.stream",
          "following.delay",
          "following.queue",
          "following.history",
          "following.vetting",
          "following.sync",
          "following.rollback",
          "following");

  @ArchTest
  static void eachPackageOfReplicationUsesOnlyLowerOnes(JavaClasses classes) {
    String[] packages = REPLICATION_PACKAGES.stream().map(E::concat).toArray(String[]::new);
    for (int i = 0; i + 1 < packages.length; i++) {
      noClasses()
          .that()
          .resideInAPackage(packages[i])
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(Arrays.copyOfRange(packages, i + 1, packages.length))
          .check(classes);
    }
  }

  @ArchTest
  static void eachPackageOfReplicationIsListedAndHasAtMostThirtyFiles(JavaClasses unused)
      throws IOException {
    for (String sources : List.of("main", "test")) {
      Path root = Path.of("../replication/src", sources, "java", E.replace('.', '/'));
      try (Stream<Path> files = Files.walk(root)) {
        Map<String, Long> counts =
            files
                .filter(Files::isRegularFile)
                .map(file -> root.relativize(file.getParent()).toString().replace('/', '.'))
                .collect(groupingBy(name -> name, counting()));

        assertThat(counts.keySet()).as(sources).isNotEmpty().isSubsetOf(REPLICATION_PACKAGES);
        counts.forEach((name, count) ->
            assertThat(count).as("the %s files of %s", sources, name).isLessThanOrEqualTo(30));
      }
    }
  }

  @ArchTest
  static final ArchRule internalsOfTheReplicaAreNotUsedElsewhere =
      noClasses()
          .that()
          .resideOutsideOfPackage(E + "following..")
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              ".*\\.following\\.(?!link|connection)[a-z]+\\."
                  + "(?!DelayAtStart|StreamDecoder|StreamTail).*");

  @ArchTest
  static final ArchRule masterLinkDoesNotDependOnTheDataset =
      noClasses()
          .that()
          .resideInAnyPackage(E + "following.link", E + "following.connection")
          .should()
          .dependOnClassesThat()
          .haveNameMatching(E + "(following\\.(?!link\\.|connection\\.)|keyspace\\.).*");

  private static final String IN_THE_SERVER =
      ".*/(network|commands|executor|replication|server)/target/.*";

  /**
   * Classes that simulations do not run: TLS, process control, kernel probes and external links.
   */
  private static final String OUTSIDE_THE_SIMULATION =
      ".*\\.(tls\\..*|process\\.(?!StopSignals).*|Tls.*|Handshake.*|CertificateWatch"
          + "|MillraceServer.*|warmup\\..*|PrivateNetwork.*|Probe|CoreAffinity|Transit)";

  private static final String DIRECT_USES =
      String.join(
          "|",
          "java.lang.System.(nanoTime|currentTimeMillis)\\(.*",
          "java.time..*\\.(now|system.*)\\(.*",
          "java.lang.Thread.(<init>|of.*|startVirtualThread|sleep|yield)\\(.*",
          "java.lang.(Thread.join|Object.wait)\\(.+\\)",
          "java.util.(Splittable)?Random.<init>\\(\\)",
          "java.(lang.Math.random|util.UUID.randomUUID|util.concurrent.ThreadLocalRandom).*",
          "java.util.concurrent.(Executors\\..*|.*(Executor|Pool).<init>.*|.*Async\\(.*)",
          "java.util.concurrent.locks..*(parkNanos|parkUntil|awaitNanos).*",
          "java.util.concurrent.TimeUnit.(sleep|timed).*",
          "java.util.concurrent..*\\(.*long, java.util.concurrent.TimeUnit.*");

  @ArchTest
  static void clocksRandomnessAndThreadsComeFromTheEnvironment(JavaClasses classes) {
    Stream<String> uses =
        classes.stream()
            .filter(
                each -> each.getSource().orElseThrow().getUri().toString().matches(IN_THE_SERVER))
            .filter(each -> !each.getName().matches(OUTSIDE_THE_SIMULATION))
            .flatMap(each -> each.getCodeUnitAccessesFromSelf().stream())
            .filter(access -> access.getTarget().getFullName().matches(DIRECT_USES))
            .map(access -> access.getDescription());

    assertThat(uses).as("uses that bypass Environment, which no simulation controls").isEmpty();
  }
}
