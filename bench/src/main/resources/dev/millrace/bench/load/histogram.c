/* Counts durations in buckets that are at most 0.4 % wide, so memory use is independent of run length. */
#include "load.h"

enum { STEPS = 1 << HISTOGRAM_STEP_BITS };

void histogram_add(struct histogram *histogram, int64_t nanos) {
  int shift = nanos < STEPS ? 0 : 63 - __builtin_clzll((uint64_t)nanos) - HISTOGRAM_STEP_BITS;
  histogram->buckets[shift * STEPS + (nanos >> shift)]++;
  histogram->count++;
}

int64_t histogram_at(const struct histogram *histogram, int per_mille) {
  if (histogram->count == 0) return 0;
  int64_t below = histogram->count * per_mille / 1000;
  int bucket = 0;
  while ((below -= histogram->buckets[bucket]) >= 0) bucket++;
  int shift = bucket < STEPS ? 0 : bucket / STEPS - 1;
  return ((int64_t)(bucket - shift * STEPS) << shift) + ((int64_t)1 << shift) / 2;
}
