package dev.millrace.engine.value;

/** Mutable encoding limits for tests, initialized to the server defaults. */
public final class ChosenLimits implements EncodingLimits {
  public long hashMaxListpackEntries = 512;
  public long hashMaxListpackValue = 64;
  public long listMaxListpackSize = -2;
  public long setMaxIntsetEntries = 512;
  long setMaxListpackEntries = 128;
  long setMaxListpackValue = 64;
  public long zsetMaxListpackEntries = 128;
  long zsetMaxListpackValue = 64;
  public long streamNodeMaxBytes = 4096;
  public long streamNodeMaxEntries = 100;

  @Override
  public long hashMaxListpackEntries() {
    return hashMaxListpackEntries;
  }

  @Override
  public long hashMaxListpackValue() {
    return hashMaxListpackValue;
  }

  @Override
  public long listMaxListpackSize() {
    return listMaxListpackSize;
  }

  @Override
  public long setMaxListpackEntries() {
    return setMaxListpackEntries;
  }

  @Override
  public long setMaxListpackValue() {
    return setMaxListpackValue;
  }

  @Override
  public boolean usesRedis70Names() {
    return true;
  }

  @Override
  public long setMaxIntsetEntries() {
    return setMaxIntsetEntries;
  }

  @Override
  public long zsetMaxListpackEntries() {
    return zsetMaxListpackEntries;
  }

  @Override
  public long zsetMaxListpackValue() {
    return zsetMaxListpackValue;
  }

  @Override
  public long streamNodeMaxBytes() {
    return streamNodeMaxBytes;
  }

  @Override
  public long streamNodeMaxEntries() {
    return streamNodeMaxEntries;
  }

  @Override
  public long streamIdmpDuration() {
    return 100;
  }

  @Override
  public long streamIdmpMaxsize() {
    return 100;
  }
}
