package dev.millrace.bench.comparison;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** Measures one server while the others are idle. */
public interface Turn<S> {
  Sample take(S server) throws IOException, InterruptedException;

  /** Gives each server one turn, in the given order, and returns the samples by title. */
  static <S> Map<String, Sample> round(Collection<S> order, Function<S, String> title, Turn<S> turn)
      throws IOException, InterruptedException {
    Map<String, Sample> samples = new HashMap<>();
    for (S server : order) {
      samples.put(title.apply(server), turn.take(server));
    }
    return samples;
  }
}
