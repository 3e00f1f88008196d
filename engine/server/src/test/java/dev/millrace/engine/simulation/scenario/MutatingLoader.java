package dev.millrace.engine.simulation.scenario;

import dev.millrace.aof.zstd.ZstdLibrary;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.security.ProtectionDomain;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Loads a separate copy of Millrace's classes with some method bodies replaced. */
public final class MutatingLoader extends ClassLoader {
  /** A method and its replacement body. The class name is relative to {@code dev.millrace}. */
  public record Mutation(String className, String methodName, Consumer<CodeBuilder> body) {}

  private final List<Mutation> mutations;

  /** Fails if a class or a method of the mutations does not exist. */
  public MutatingLoader(List<Mutation> mutations) {
    super(MutatingLoader.class.getClassLoader());
    this.mutations = mutations;
    for (Mutation mutation : mutations) {
      try {
        byte[] _ = mutate(classFile("dev.millrace." + mutation.className), mutation);
      } catch (ClassNotFoundException e) {
        throw new IllegalArgumentException("no such class: " + mutation.className, e);
      }
    }
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    // Leave ZstdLibrary to the parent class loader. The JVM binds a native library to a single
    // class loader, and that must be the one that loaded the zstd-jni classes.
    if (!name.startsWith("dev.millrace.") || name.startsWith(ZstdLibrary.class.getName())) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    if (loaded != null) {
      return loaded;
    }
    byte[] bytes = classFile(name);
    for (Mutation mutation : mutations) {
      bytes = name.equals("dev.millrace." + mutation.className) ? mutate(bytes, mutation) : bytes;
    }
    // The audit tells the product from the tests by where a class comes from.
    ProtectionDomain origin = Class.forName(name, false, getParent()).getProtectionDomain();
    return defineClass(name, bytes, 0, bytes.length, origin);
  }

  private byte[] classFile(String name) throws ClassNotFoundException {
    try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (file == null) {
        throw new ClassNotFoundException(name);
      }
      return file.readAllBytes();
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static byte[] mutate(byte[] original, Mutation mutation) {
    ClassModel model = ClassFile.of().parse(original);
    Predicate<MethodModel> isTarget =
        method -> method.methodName().equalsString(mutation.methodName);
    if (model.methods().stream().filter(isTarget).count() != 1) {
      throw new IllegalArgumentException(
          mutation.className + " must have one method " + mutation.methodName);
    }
    return ClassFile.of()
        .transformClass(
            model,
            ClassTransform.transformingMethods(
                isTarget,
                (method, element) -> {
                  if (element instanceof CodeModel) {
                    method.withCode(mutation.body);
                  } else {
                    method.with(element);
                  }
                }));
  }
}
