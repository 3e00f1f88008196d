package dev.millrace.engine.server;

import dev.millrace.aof.transfer.Transfer;
import dev.millrace.aof.transfer.TransferTarget;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.replication.attached.Replica;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Finds the collections of a server without connections that still contain a client, a replica or a
 * transfer. Such a collection grows with each peer that leaves. Fields and arrays have a fixed
 * size, so what they contain is not reported.
 */
final class DepartedPeers {

  private static final String TEST_CODE = ".*(/test-classes/|-tests\\.jar)";

  private static final ClassValue<List<Field>> REFERENCES =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          for (Class<?> each = type; isServers(each); each = each.getSuperclass()) {
            Arrays.stream(each.getDeclaredFields())
                .filter(field -> !field.getType().isPrimitive())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .forEach(fields::add);
          }
          fields.forEach(field -> field.setAccessible(true));
          return fields;
        }
      };

  private record Reference(Field holder, Object target) {}

  private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Deque<Reference> unvisited = new ArrayDeque<>();
  private final Set<String> found = new TreeSet<>();

  private DepartedPeers() {}

  /** Describes each such collection that is reachable from {@code root}. */
  static Set<String> in(Object root) {
    DepartedPeers search = new DepartedPeers();
    search.visitFields(root);
    while (!search.unvisited.isEmpty()) {
      Reference next = search.unvisited.pop();
      search.visit(next.holder(), next.target());
    }
    return search.found;
  }

  private void visit(Field holder, Object target) {
    switch (target) {
      case Object[] array -> Arrays.stream(array).forEach(element -> follow(holder, element));
      case AtomicReference<?> reference -> follow(holder, reference.get());
      case WeakHashMap<?, ?> _ -> {}
      case Map<?, ?> map when isJdks(map) -> {
        visitElements(holder, map.keySet());
        visitElements(holder, map.values());
      }
      case Collection<?> elements when isJdks(elements) -> visitElements(holder, elements);
      default -> visitFields(target);
    }
  }

  private void visitElements(Field holder, Collection<?> elements) {
    for (Object element : elements) {
      if (isPeer(element)) {
        String name = holder.getDeclaringClass().getSimpleName() + "." + holder.getName();
        found.add("a " + element.getClass().getSimpleName() + " in " + name);
      } else {
        follow(holder, element);
      }
    }
  }

  private void visitFields(Object owner) {
    for (Field field : REFERENCES.get(owner.getClass())) {
      try {
        follow(field, field.get(owner));
      } catch (IllegalAccessException e) {
        throw new LinkageError(field.toString(), e);
      }
    }
  }

  private void follow(Field holder, @Nullable Object target) {
    if (target != null && !(target instanceof String) && !isPeer(target) && seen.add(target)) {
      unvisited.push(new Reference(holder, target));
    }
  }

  private static boolean isPeer(@Nullable Object object) {
    return (object instanceof Client client && !client.isMasterOrInternal())
        || object instanceof Connection
        || object instanceof Replica
        || object instanceof TransferTarget
        || object instanceof Transfer;
  }

  /** The queues between threads are bounded, and not all of them can be iterated. */
  private static boolean isJdks(Object collection) {
    return collection.getClass().getName().startsWith("java.");
  }

  /** Only the product's classes, because the simulation's lead to the other servers. */
  private static boolean isServers(@Nullable Class<?> type) {
    return type != null
        && type.getName().startsWith("dev.millrace.")
        && !type.getProtectionDomain().getCodeSource().getLocation().getPath().matches(TEST_CODE);
  }
}
