package dev.millrace.engine.config;

import static dev.millrace.engine.config.Declarations.INT_MAX;
import static dev.millrace.engine.config.Declarations.INT_MIN;
import static dev.millrace.engine.config.Declarations.LONG_MAX;

import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.stream.StreamProducers;

/** Directives that set the size limits of compact collection encodings. */
public final class EncodingSettings implements EncodingLimits {
  public final NumberDirective hashMaxListpackEntries;
  public final NumberDirective hashMaxListpackValue;
  public final NumberDirective listMaxListpackSize;
  public final NumberDirective listCompressDepth;
  public final NumberDirective setMaxIntsetEntries;
  public final NumberDirective setMaxListpackEntries;
  public final NumberDirective setMaxListpackValue;
  public final NumberDirective zsetMaxListpackEntries;
  public final NumberDirective zsetMaxListpackValue;
  public final NumberDirective hllSparseMaxBytes;
  public final NumberDirective streamNodeMaxBytes;
  public final NumberDirective streamNodeMaxEntries;
  public final NumberDirective streamIdmpDuration;
  public final NumberDirective streamIdmpMaxsize;
  public final BooleanDirective activerehashing;

  private final ChoiceDirective<RedisVersion> version;

  EncodingSettings(Declarations declare, ChoiceDirective<RedisVersion> version) {
    this.version = version;
    hashMaxListpackEntries =
        declare.integer("hash-max-listpack-entries|hash-max-ziplist-entries", 512, 0, LONG_MAX);
    hashMaxListpackValue =
        declare.memory("hash-max-listpack-value|hash-max-ziplist-value", 64, 0, LONG_MAX);
    listMaxListpackSize =
        declare.integer("list-max-listpack-size|list-max-ziplist-size", -2, INT_MIN, INT_MAX);
    listCompressDepth = declare.integer("list-compress-depth", 0, 0, INT_MAX);
    setMaxIntsetEntries = declare.integer("set-max-intset-entries", 512, 0, LONG_MAX);
    setMaxListpackEntries = declare.integer("set-max-listpack-entries", 128, 0, LONG_MAX);
    setMaxListpackValue = declare.memory("set-max-listpack-value", 64, 0, LONG_MAX);
    zsetMaxListpackEntries =
        declare.integer("zset-max-listpack-entries|zset-max-ziplist-entries", 128, 0, LONG_MAX);
    zsetMaxListpackValue =
        declare.memory("zset-max-listpack-value|zset-max-ziplist-value", 64, 0, LONG_MAX);
    hllSparseMaxBytes = declare.memory("hll-sparse-max-bytes", 3000, 0, LONG_MAX);
    streamNodeMaxBytes = declare.memory("stream-node-max-bytes", 4096, 0, LONG_MAX);
    streamNodeMaxEntries = declare.integer("stream-node-max-entries", 100, 0, LONG_MAX);
    streamIdmpDuration =
        declare.integer("stream-idmp-duration", 100, 1, StreamProducers.DURATION_SECONDS_MAX);
    streamIdmpMaxsize = declare.integer("stream-idmp-maxsize", 100, 1, StreamProducers.RECORDS_MAX);
    activerehashing = declare.bool("activerehashing", true);
  }

  @Override
  public long hashMaxListpackEntries() {
    return hashMaxListpackEntries.value();
  }

  @Override
  public long hashMaxListpackValue() {
    return hashMaxListpackValue.value();
  }

  @Override
  public long listMaxListpackSize() {
    return listMaxListpackSize.value();
  }

  @Override
  public long setMaxIntsetEntries() {
    return setMaxIntsetEntries.value();
  }

  @Override
  public long setMaxListpackEntries() {
    return setMaxListpackEntries.value();
  }

  @Override
  public long setMaxListpackValue() {
    return setMaxListpackValue.value();
  }

  @Override
  public boolean usesRedis70Names() {
    return version.value().isRedis70();
  }

  @Override
  public long zsetMaxListpackEntries() {
    return zsetMaxListpackEntries.value();
  }

  @Override
  public long zsetMaxListpackValue() {
    return zsetMaxListpackValue.value();
  }

  @Override
  public long streamNodeMaxBytes() {
    return streamNodeMaxBytes.value();
  }

  @Override
  public long streamNodeMaxEntries() {
    return streamNodeMaxEntries.value();
  }

  @Override
  public long streamIdmpDuration() {
    return streamIdmpDuration.value();
  }

  @Override
  public long streamIdmpMaxsize() {
    return streamIdmpMaxsize.value();
  }
}
