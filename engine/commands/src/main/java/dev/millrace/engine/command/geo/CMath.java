package dev.millrace.engine.command.geo;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Trigonometric functions from the C library. Java's can differ in the last bit, which would make
 * stored distances differ from Redis's. Stateless and thread-safe.
 */
final class CMath {
  private static final MethodHandle SIN = function("sin");
  private static final MethodHandle COS = function("cos");
  private static final MethodHandle ASIN = function("asin");

  private CMath() {}

  private static MethodHandle function(String name) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(name),
        FunctionDescriptor.of(ValueLayout.JAVA_DOUBLE, ValueLayout.JAVA_DOUBLE),
        Linker.Option.critical(false));
  }

  static double sin(double x) {
    try {
      return (double) SIN.invokeExact(x);
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }

  static double cos(double x) {
    try {
      return (double) COS.invokeExact(x);
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }

  static double asin(double x) {
    try {
      return (double) ASIN.invokeExact(x);
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }
}
