package dev.millrace.bench.comparison;

import java.util.stream.DoubleStream;

/** The ratios of one figure over several loads. Without loads, they are not numbers. */
public record RatioSummary(int loads, double geometricMean, double lowest, double highest) {
  public static RatioSummary of(DoubleStream values) {
    double[] ratios = values.toArray();
    return new RatioSummary(
        ratios.length,
        Math.exp(DoubleStream.of(ratios).map(Math::log).average().orElse(Double.NaN)),
        DoubleStream.of(ratios).min().orElse(Double.NaN),
        DoubleStream.of(ratios).max().orElse(Double.NaN));
  }
}
