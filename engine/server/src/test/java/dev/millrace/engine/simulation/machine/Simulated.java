package dev.millrace.engine.simulation.machine;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs a test method in a simulated {@link World}, where it can start {@link SimulatedServer}s. The
 * test must wait only in virtual time. Set {@code -Dmillrace.seed} to get a different thread
 * schedule. The tag lets a mutation run pick these methods from a class that also starts servers.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Tag("simulated")
@ExtendWith(Simulated.InWorld.class)
public @interface Simulated {
  /** The JUnit extension that runs the test method on a simulated thread. */
  final class InWorld implements InvocationInterceptor {
    @Override
    public void interceptTestMethod(
        Invocation<Void> test,
        ReflectiveInvocationContext<Method> method,
        ExtensionContext context) {
      World.run(
          Long.getLong("millrace.seed", 1),
          _ -> {
            try {
              test.proceed();
            } catch (Throwable failure) {
              throw new AssertionError(failure.getMessage(), failure);
            }
          });
    }

    @Override
    public void interceptTestTemplateMethod(
        Invocation<Void> test,
        ReflectiveInvocationContext<Method> method,
        ExtensionContext context) {
      interceptTestMethod(test, method, context);
    }
  }
}
