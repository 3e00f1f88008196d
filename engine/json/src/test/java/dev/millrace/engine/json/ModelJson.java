package dev.millrace.engine.json;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The reference model for the random tests. It holds a document as a tree of maps, lists, strings,
 * longs and booleans, and implements each command in the simplest way.
 */
final class ModelJson {
  static final Object NULL = new Object();

  private static final List<String> NAMES = List.of("a", "b", "c", "d e", "ü\"");

  /** The location of a value: its parent container and its key or index. */
  record Location(Object parent, Object key) {
    Object get() {
      return parent instanceof Map<?, ?>
          ? Objects.requireNonNull(map(parent).get(key))
          : list(parent).get((Integer) key);
    }

    void set(Object value) {
      if (parent instanceof Map<?, ?>) {
        map(parent).put(key, value);
      } else {
        list(parent).set((Integer) key, value);
      }
    }
  }

  /** A path and the locations that it matches. */
  record Query(String path, List<Location> locations) {}

  private final SplittableRandom random;
  private final List<Object> holder = new ArrayList<>(List.of(NULL));

  ModelJson(SplittableRandom random) {
    this.random = random;
  }

  @SuppressWarnings("unchecked") // every map of the model has this type
  static Map<Object, Object> map(Object value) {
    return (Map<Object, Object>) value;
  }

  @SuppressWarnings("unchecked") // every list of the model has this type
  static List<Object> list(Object value) {
    return (List<Object>) value;
  }

  Object root() {
    return holder.getFirst();
  }

  static String text(Object value) {
    return switch (value) {
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(each -> text(each.getKey()) + ":" + text(each.getValue()))
              .collect(Collectors.joining(",", "{", "}"));
      case List<?> list ->
          list.stream().map(ModelJson::text).collect(Collectors.joining(",", "[", "]"));
      case String string -> '"' + string.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
      default -> value == NULL ? "null" : value.toString();
    };
  }

  private static Object copy(Object value) {
    if (value instanceof Map<?, ?> map) {
      Map<Object, Object> copy = new LinkedHashMap<>();
      map.forEach((name, member) -> copy.put(name, copy(member)));
      return copy;
    }
    return value instanceof List<?> list
        ? new ArrayList<>(list.stream().map(ModelJson::copy).toList())
        : value;
  }

  /** Generates a random value, sometimes large enough to be stored in several memory blocks. */
  private Object value(int depth) {
    int width = depth == 0 && random.nextInt(6) == 0 ? 400 : 5;
    switch (random.nextInt(depth > 2 ? 4 : 8)) {
      case 0 -> {
        return random.nextLong(-50, 50);
      }
      case 1 -> {
        return "x],\"{:\\".repeat(random.nextInt(random.nextInt(300) == 0 ? 900 : 3));
      }
      case 2 -> {
        return random.nextBoolean();
      }
      case 3 -> {
        return NULL;
      }
      case 4, 5 -> {
        List<Object> list = new ArrayList<>();
        for (int i = random.nextInt(width); i > 0; i--) {
          list.add(value(depth + 1));
        }
        return list;
      }
      default -> {
        Map<Object, Object> map = new LinkedHashMap<>();
        for (int i = random.nextInt(width); i > 0; i--) {
          map.put(width > 5 ? "n" + random.nextInt(width) : name(), value(depth + 1));
        }
        return map;
      }
    }
  }

  private String name() {
    return NAMES.get(random.nextInt(NAMES.size()));
  }

  private static List<Location> children(Object value) {
    List<Location> children = new ArrayList<>();
    if (value instanceof Map<?, ?> map) {
      map.keySet().forEach(name -> children.add(new Location(map, name)));
    }
    for (int i = 0; value instanceof List<?> list && i < list.size(); i++) {
      children.add(new Location(list, i));
    }
    return children;
  }

  /**
   * Generates a path to an existing value, optionally followed by a wildcard, slice, filter or
   * recursive descent.
   */
  Query query() {
    StringBuilder path = new StringBuilder("$");
    Location location = new Location(holder, 0);
    for (int steps = random.nextInt(1, 4);
        steps > 0 && !children(location.get()).isEmpty();
        steps--) {
      List<Location> children = children(location.get());
      location = children.get(random.nextInt(children.size()));
      boolean fromEnd = location.key() instanceof Integer && random.nextBoolean();
      path.append('[')
          .append(fromEnd ? (Integer) location.key() - children.size() : text(location.key()))
          .append(']');
    }
    List<Location> children = children(location.get());
    return switch (random.nextInt(8)) {
      case 0 -> new Query(path + "[*]", children);
      case 1 ->
          new Query(
              path + "[1::2]",
              children.stream()
                  .filter(each -> each.key() instanceof Integer i && i % 2 == 1)
                  .toList());
      case 2 ->
          new Query(
              path + "[?(@>0||@==true)]",
              children.stream()
                  .filter(
                      each -> (each.get() instanceof Long n && n > 0) || each.get().equals(true))
                  .toList());
      case 3 -> new Query(path + "..a", named(location.get(), new ArrayList<>()));
      default -> new Query(path.toString(), List.of(location));
    };
  }

  private static List<Location> named(Object value, List<Location> found) {
    children(value).stream().filter(each -> each.key().equals("a")).forEach(found::add);
    children(value).forEach(each -> named(each.get(), found));
    return found;
  }

  /** Applies a random write to the model and returns the equivalent command. */
  List<Object> write(String key) {
    if (children(root()).size() < 2 || text(root()).length() > 200_000) {
      Map<Object, Object> root = new LinkedHashMap<>();
      NAMES.forEach(name -> root.put(name, value(0)));
      holder.set(0, root);
      return List.of("JSON.SET", key, "$", text(root));
    }
    Query query = query();
    List<Object> arguments = new ArrayList<>();
    String name = query.locations().isEmpty() ? "JSON.CLEAR" : change(query.locations(), arguments);
    arguments.addAll(0, List.of(name, key, query.path()));
    return List.copyOf(arguments);
  }

  private String change(List<Location> locations, List<Object> arguments) {
    Object value = value(locations.size() == 1 ? 0 : 2);
    int from = random.nextInt(3);
    switch (random.nextInt(11)) {
      case 0, 1 -> {
        arguments.add(text(value));
        locations.forEach(location -> location.set(copy(value)));
        return random.nextBoolean() ? "JSON.SET" : "JSON.MSET";
      }
      case 2 -> {
        locations.reversed().forEach(ModelJson::remove);
        return "JSON.DEL";
      }
      case 3 -> {
        Object patch = locations.size() == 1 ? value : new LinkedHashMap<>(Map.of("b", value));
        arguments.add(text(patch));
        locations.reversed().forEach(location -> location.set(merge(location.get(), patch)));
        return "JSON.MERGE";
      }
      case 4 -> {
        arguments.addAll(List.of(text(value), 7));
        arrays(locations, list -> list.addAll(List.of(copy(value), 7L)));
        return "JSON.ARRAPPEND";
      }
      case 5 -> {
        arguments.addAll(List.of(0, text(value)));
        arrays(locations, list -> list.addFirst(copy(value)));
        return "JSON.ARRINSERT";
      }
      case 6 -> {
        arguments.add(from);
        arrays(
            locations,
            list ->
                list.subList(
                        Math.max(0, Math.min(from, list.size() - 1)),
                        Math.min(from + 1, list.size()))
                    .clear());
        return "JSON.ARRPOP";
      }
      case 7 -> {
        arguments.addAll(List.of(from, -2));
        arrays(
            locations,
            list -> {
              list.subList(list.size() < 2 ? list.size() : list.size() - 1, list.size()).clear();
              list.subList(0, Math.min(from, list.size())).clear();
            });
        return "JSON.ARRTRIM";
      }
      default -> {
        return changeScalars(locations, arguments);
      }
    }
  }

  private String changeScalars(List<Location> locations, List<Object> arguments) {
    int kind = random.nextInt(3);
    for (Location location : locations) {
      location.set(
          switch (location.get()) {
            case Long number when kind == 0 -> number + 95;
            case String string when kind == 1 -> string + "\"z";
            case Boolean flag when kind == 2 -> !flag;
            case Object other -> other;
          });
    }
    arguments.addAll(kind == 0 ? List.of(95) : kind == 1 ? List.of("\"\\\"z\"") : List.of());
    return List.of("JSON.NUMINCRBY", "JSON.STRAPPEND", "JSON.TOGGLE").get(kind);
  }

  private static void arrays(List<Location> locations, Consumer<List<Object>> change) {
    locations.stream()
        .map(Location::get)
        .filter(List.class::isInstance)
        .map(ModelJson::list)
        .toList()
        .forEach(change);
  }

  private static void remove(Location location) {
    if (location.key() instanceof Integer index) {
      list(location.parent()).remove((int) index);
    } else {
      map(location.parent()).remove(location.key());
    }
  }

  private static Object merge(@Nullable Object target, Object patch) {
    if (!(patch instanceof Map<?, ?> changes)) {
      return copy(patch);
    }
    Map<Object, Object> merged = target instanceof Map<?, ?> ? map(target) : new LinkedHashMap<>();
    changes.forEach((name, value) ->
        merged.compute(name, (_, old) -> value == NULL ? null : merge(old, value)));
    return merged;
  }
}
