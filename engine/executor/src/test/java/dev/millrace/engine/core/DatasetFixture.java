package dev.millrace.engine.core;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;

/**
 * A dataset for tests that run without a server. The fixture can fill it with numbered keys.
 * Closing the fixture fails if memory has leaked.
 */
public final class DatasetFixture implements AutoCloseable {
  public final Config config = new Config();
  public final Clients clients = new Clients();
  public final Dataset dataset = new Dataset(Environment.SYSTEM, config, clients);
  private final Region name = new Region(Long.BYTES);

  /** Sets {@code count} keys, numbered from 0, with the given expiry time. */
  public void fill(int count, long expireAtMillis) {
    for (int key = 0; key < count; key++) {
      Memory.putLong(name.address(), key);
      long hash = Memory.hash(name.address(), Long.BYTES);
      keys().setLong(name.address(), Long.BYTES, hash, key, expireAtMillis);
    }
  }

  /** Sets {@code count} keys without expiry. */
  public void fill(int count) {
    fill(count, Database.NO_EXPIRY);
  }

  public Database keys() {
    return dataset.keyspace.database(0);
  }

  @Override
  public void close() {
    name.close();
    dataset.close();
  }
}
