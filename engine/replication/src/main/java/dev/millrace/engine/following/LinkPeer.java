package dev.millrace.engine.following;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.MasterPeer;
import dev.millrace.engine.following.connection.LinkEnds;
import dev.millrace.engine.following.link.MasterLink;
import org.jspecify.annotations.Nullable;

/**
 * A connected master link, as exposed to the CLIENT command.
 *
 * <p>Owned by: executor thread.
 */
record LinkPeer(Client client, MasterLink link, LinkEnds ends) implements MasterPeer {
  /** Returns the peer if the link is up, otherwise null. */
  static @Nullable MasterPeer of(Client master, @Nullable MasterLink link) {
    LinkEnds ends = link == null ? null : link.endpoints();
    return link == null || ends == null ? null : new LinkPeer(master, link, ends);
  }

  @Override
  public String remoteAddress() {
    return ends.remoteAddress();
  }

  @Override
  public String localAddress() {
    return ends.localAddress();
  }

  @Override
  public long connectedMillis() {
    return ends.sinceMillis();
  }

  @Override
  public long silentSeconds() {
    return link.silentSeconds();
  }

  @Override
  public void disconnect() {
    link.disconnect();
  }
}
