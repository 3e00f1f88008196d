package dev.millrace.engine.client;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.handoff.CoreAffinity;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.Network;
import dev.millrace.engine.net.SocketLayer;
import io.netty.util.NetUtil;

/**
 * The benchmarks use this client for every server, so it must not depend on Millrace's server code.
 */
@ArchTag("slow")
@AnalyzeClasses(
    packages = "dev.millrace.engine.client",
    importOptions = ImportOption.DoNotIncludeTests.class)
class ClientArchitectureTest {
  @ArchTest
  static final ArchRule clientDoesNotDependOnServerCode =
      classes()
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage("dev.millrace.engine.client", "java..", "org.jspecify.annotations")
                  .or(equivalentTo(SocketLayer.class))
                  // These types are allowed, because simulation tests use them to give the client
                  // fake clocks and sockets.
                  .or(belongToAnyOf(Machine.class, Environment.class, Network.class))
                  // CoreAffinity is allowed, because it is a no-op outside the executor thread.
                  .or(equivalentTo(CoreAffinity.class))
                  // NetUtil is allowed, because the JDK cannot format an IPv6 address in its short
                  // form.
                  .or(equivalentTo(NetUtil.class)));
}
