package dev.millrace.tools.combinations;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * The deployment kind, features and operations of one test run, determined entirely by the seed.
 */
record Plan(long seed, Kind kind, Set<Feature> features, List<Operation> operations) {
  /**
   * The number of seeds needed to test every allowed combination of two choices, such as TLS with
   * KILL_NODE. See {@link #pairs}.
   */
  static final int COVERING_SEEDS = 30;

  private static final int FEATURES = 3;
  private static final int OPERATIONS = 4;
  private static final int CANDIDATES = 60;

  /**
   * Returns the test plan for a seed. The plans should cover all {@link #pairs} of choices, such as
   * TLS with KILL_NODE. Purely random plans would need hundreds of seeds for that. So this method
   * generates several candidates, and picks the one that adds the most coverage to the plans of
   * lower seeds.
   */
  static Plan of(long seed) {
    Set<Set<Enum<?>>> covered = new HashSet<>();
    for (int earlier = 1; earlier < seed && earlier <= COVERING_SEEDS; earlier++) {
      covered.addAll(withMostNewPairs(earlier, covered).pairs());
    }
    return withMostNewPairs(seed, covered);
  }

  private static Plan withMostNewPairs(long seed, Set<Set<Enum<?>>> covered) {
    SplittableRandom random = new SplittableRandom(seed);
    return Stream.generate(() -> draw(seed, random))
        .limit(CANDIDATES)
        .max(
            Comparator.comparingLong(
                plan -> plan.pairs().stream().filter(pair -> !covered.contains(pair)).count()))
        .orElseThrow();
  }

  private static Plan draw(long seed, SplittableRandom random) {
    Kind kind = List.of(Kind.values()).get(Math.floorMod(seed - 1, Kind.values().length));
    List<Feature> shuffled = new ArrayList<>(List.of(Feature.values()));
    Collections.shuffle(shuffled, random);
    Set<Feature> features = EnumSet.copyOf(shuffled.subList(0, FEATURES));
    List<Operation> allowed = new ArrayList<>(allowed(kind, features));
    Collections.shuffle(allowed, random);
    return new Plan(seed, kind, features, List.copyOf(allowed.subList(0, OPERATIONS)));
  }

  static List<Operation> allowed(Kind kind, Set<Feature> features) {
    return Stream.of(Operation.values()).filter(each -> each.isAllowedIn(kind, features)).toList();
  }

  boolean has(Feature feature) {
    return features.contains(feature);
  }

  /**
   * Returns every combination of two items from this plan, where an item is the deployment kind, a
   * feature or an operation. An example is TLS with KILL_NODE.
   */
  Set<Set<Enum<?>>> pairs() {
    List<Enum<?>> all = new ArrayList<>(List.of(kind));
    all.addAll(features);
    all.addAll(operations);
    Set<Set<Enum<?>>> pairs = new HashSet<>();
    for (int i = 0; i < all.size(); i++) {
      for (int j = 0; j < i; j++) {
        pairs.add(Set.of(all.get(i), all.get(j)));
      }
    }
    return pairs;
  }
}
