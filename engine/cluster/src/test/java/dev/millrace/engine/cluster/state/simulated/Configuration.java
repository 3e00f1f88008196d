package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Settings;
import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Profile;
import java.util.SplittableRandom;

/** The configuration shared by all nodes of a simulated cluster. */
record Configuration(
    long nodeTimeout,
    long replicaValidityFactor,
    long migrationBarrier,
    boolean allowReplicaMigration,
    boolean requireFullCoverage,
    long linkSendbufLimit)
    implements Settings {
  private static final int PORT = 6379;
  private static final int BUS_PORT = 16379;

  static Configuration any(SplittableRandom random) {
    return new Configuration(
        random.nextInt(4) == 0 ? 15_000 : 500 + random.nextInt(2_500),
        random.nextBoolean() ? 10 : 0,
        random.nextInt(3),
        random.nextInt(5) > 0,
        random.nextInt(5) > 0,
        random.nextInt(5) > 0 ? 0 : 200_000);
  }

  @Override
  public long blacklistTtl() {
    return 60;
  }

  @Override
  public boolean replicaNoFailover() {
    return false;
  }

  @Override
  public long replicaPingPeriod() {
    return 1_000;
  }

  /** Announces no IP address; peers take it from the connection. */
  @Override
  public Address announced() {
    return new Address("", PORT, 0, BUS_PORT);
  }

  @Override
  public Profile profile() {
    return Profile.NONE;
  }

  @Override
  public boolean busUsesTls() {
    return false;
  }

  @Override
  public long queuedBytesMax() {
    return 1 << 20;
  }
}
