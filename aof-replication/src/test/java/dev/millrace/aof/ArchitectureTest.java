package dev.millrace.aof;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Dependency rules for this module. Think hard before relaxing one: a class that needs an exception
 * is usually in the wrong module.
 */
@Tag("slow")
class ArchitectureTest {
  private static final String[] CORE_AND_BELOW = {
    "..aof.core",
    "..aof.directory",
    "..aof.files",
    "..aof.format",
    "..aof.integrity",
    "..aof.ledger",
    "..aof.resync",
    "..aof.zstd"
  };
  private static final JavaClasses MODULE =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.millrace.aof");

  @Test
  void shouldDependOnlyOnTheBacklogAndAllowedLibraries() {
    classes()
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "dev.millrace.aof..",
            "dev.millrace.backlog",
            "java..",
            "com.lmax.disruptor..",
            "net.openhft.chronicle..",
            "com.github.luben.zstd..",
            "org.slf4j..",
            "org.jspecify..")
        .check(MODULE);
  }

  @Test
  void theCoreAndWhatItUsesShouldNotDependOnAJob() {
    classes()
        .that()
        .resideInAnyPackage(CORE_AND_BELOW)
        .should()
        .onlyDependOnClassesThat(
            resideInAnyPackage(CORE_AND_BELOW).or(resideOutsideOfPackage("dev.millrace.aof..")))
        .check(MODULE);
  }

  @Test
  void theJobsShouldFormNoCycleWithEachOtherOrWithTheClassThatJoinsThem() {
    slices()
        .matching("dev.millrace.aof.(*)")
        .should()
        .beFreeOfCycles()
        .ignoreDependency(resideInAnyPackage(CORE_AND_BELOW), resideInAnyPackage(CORE_AND_BELOW))
        .check(MODULE);
    noClasses()
        .that()
        .resideOutsideOfPackages("dev.millrace.aof", "..aof.transfer")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("dev.millrace.aof", "..aof.transfer")
        .check(MODULE);
  }

  @Test
  void shouldOpenFilesOnlyInTheSegmentStore() {
    noClasses()
        .that()
        .doNotHaveSimpleName("FileSegmentStore")
        .and()
        .doNotHaveSimpleName("FileSegmentFile")
        .and()
        .doNotHaveSimpleName("DirectoryLock")
        .and()
        .doNotHaveSimpleName("LinuxVolume")
        .and()
        .doNotHaveSimpleName("WholeFile")
        .should()
        .callMethodWhere(
            com.tngtech.archunit.base.DescribedPredicate.describe(
                "opens a file", ArchitectureTest::opensAFile))
        .check(MODULE);
    noClasses()
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "java\\.io\\.(RandomAccessFile|File(Input|Output)Stream|File(Reader|Writer))")
        .check(MODULE);
  }

  @Test
  void shouldUseTheDefaultFileSystemOnlyInAllowedClasses() {
    noClasses()
        .that()
        .haveNameNotMatching(
            ".*\\.(LinuxVolume|ChronicleRecords|Descriptors|MemoryFileStore|FileErrors)")
        .should()
        .callMethod(Path.class, "of", String.class, String[].class)
        .orShould()
        .callMethod(Path.class, "toFile")
        .check(MODULE);
  }

  @Test
  void shouldCallTransferToOnlyInTheSendfileClass() {
    noClasses()
        .that()
        .doNotHaveSimpleName("Sendfile")
        .should()
        .callMethod(
            FileChannel.class,
            "transferTo",
            long.class,
            long.class,
            java.nio.channels.WritableByteChannel.class)
        .check(MODULE);
  }

  @Test
  void shouldUseOnlyTheInjectedClock() {
    noClasses()
        .should()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(Thread.class, "sleep", long.class)
        .check(MODULE);
  }

  private static boolean opensAFile(JavaMethodCall call) {
    String method = call.getName();
    if (call.getTargetOwner().isEquivalentTo(FileChannel.class)) {
      return method.equals("open");
    }
    if (call.getTargetOwner().isEquivalentTo(Files.class)) {
      return Stream.of("newByte", "newInput", "newOutput", "newBuffered", "read", "write", "lines")
          .anyMatch(method::startsWith);
    }
    return call.getTargetOwner().getSimpleName().equals("Descriptors")
        && method.equals("openToRead");
  }
}
