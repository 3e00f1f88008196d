package dev.millrace.engine.consensus.marks;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.plugin.PluginContext;
import java.nio.charset.StandardCharsets;

/**
 * Implements {@link Marks.Node} for the real server.
 *
 * <p>Owned by: executor thread.
 */
record MarkedServer(PluginContext server) implements Marks.Node {
  private static final int HISTORY_CHARS = 8;

  @Override
  public boolean leads() {
    return server.replication().commit().isLeader();
  }

  @Override
  public long commitOffset() {
    return server.replication().commit().refresh();
  }

  @Override
  public long end() {
    return server.replication().offset();
  }

  @Override
  public long changesEnd() {
    return server.replication().changesEnd();
  }

  @Override
  public String history() {
    return server.replication().history().id().toString().substring(0, HISTORY_CHARS);
  }

  @Override
  public boolean isLinkUp() {
    return server.role().isLinkUp();
  }

  @Override
  public long wallMillis() {
    return server.clock().wallMillis();
  }

  @Override
  public boolean hasExpiries() {
    Keyspace keyspace = server.keyspace();
    for (int i = 0; i < keyspace.databases(); i++) {
      if (keyspace.database(i).hasExpiries()) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean append(Mark mark) {
    return !server.replication().replicas().isEmpty()
        && server.replication().ping(mark.text().getBytes(StandardCharsets.US_ASCII));
  }

  @Override
  public void setVisibleOffset(long offset) {
    server.replication().commit().announce(offset);
  }

  @Override
  public void discardHeldMessages() {
    server.replies().failAll("UNCOMMITTED The leader has changed; messages may have been lost.");
  }

  @Override
  public boolean hasFollowerReads() {
    return server.config().consensus.followerReads.value();
  }
}
