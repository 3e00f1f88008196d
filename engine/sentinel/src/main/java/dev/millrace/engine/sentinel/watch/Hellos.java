package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Processes hello messages: discovers other Sentinels and adopts newer master configurations. */
final class Hellos {
  private final Clock clock;
  private final Self self;
  private final Names names;
  private final Roster roster;
  private final Votes votes;
  private final Events events;
  private final StateFileWriter stateFile;
  private final MasterSwitch succession;

  Hellos(
      Clock clock,
      Self self,
      Names names,
      Roster roster,
      Votes votes,
      Events events,
      StateFileWriter stateFile,
      MasterSwitch succession) {
    this.clock = clock;
    this.self = self;
    this.names = names;
    this.roster = roster;
    this.votes = votes;
    this.events = events;
    this.stateFile = stateFile;
    this.succession = succession;
  }

  void process(String message, boolean viaReplica) {
    Hello hello = Hello.read(message);
    if (hello != null && !hello.id().equals(self.id)) {
      names.whenResolved(List.of(hello.ip(), hello.masterHost()), () -> process(hello, viaReplica));
    }
  }

  private void process(Hello hello, boolean viaReplica) {
    Master master = roster.master(hello.master());
    if (master == null || (viaReplica && mayBeOutdated(master, hello))) {
      return;
    }
    Peer peer = sender(master, hello);
    votes.advanceEpoch(hello.epoch(), master);
    if (peer != null) {
      peer.lastHelloAt = clock.now();
      if (hello.configEpoch() > master.configEpoch) {
        follow(peer, hello);
      } else if (hello.configEpoch() == master.configEpoch && master.failover == null) {
        resolveEpochCollision(peer, hello);
      }
    }
  }

  /**
   * Whether to ignore a hello that arrived through a replica. A lagging replica replays old hellos,
   * which would bring back removed Sentinels and old addresses. A live Sentinel also sends its
   * hello through the master, so nothing is lost while the master is up.
   */
  private boolean mayBeOutdated(Master master, Hello hello) {
    if (master.isDown || hello.configEpoch() > master.configEpoch) {
      return false;
    }
    Peer known = master.peer(hello.id());
    Address address = usable(hello.ip(), hello.port());
    return known == null || address == null || !known.address.isSameAs(address);
  }

  /**
   * Handles two Sentinels announcing different masters with the same config epoch, which forced
   * failovers can cause. The master with the smaller address wins and gets a new epoch, so that all
   * Sentinels adopt it.
   */
  private void resolveEpochCollision(Peer peer, Hello hello) {
    Master master = peer.master();
    Address theirs = usable(hello.masterHost(), hello.masterPort());
    boolean isReplaced = master.configEpoch > 0;
    if (!isReplaced || theirs == null || theirs.ip().isEmpty() || theirs.isSameAs(master.address)) {
      return;
    }
    if (sortKey(theirs).compareTo(sortKey(master.address)) < 0) {
      follow(peer, hello);
    } else {
      votes.advanceEpoch(self.epoch + 1, master);
      master.configEpoch = self.epoch;
      stateFile.changed();
    }
  }

  private static String sortKey(Address address) {
    return address.ip() + " " + address.port();
  }

  /** Finds or adds the sending Sentinel and updates its address; null if it cannot be monitored. */
  private @Nullable Peer sender(Master master, Hello hello) {
    Address address = usable(hello.ip(), hello.port());
    if (address == null) {
      return null;
    }
    Peer known = master.peer(hello.id());
    if (known == null) {
      return add(master, hello.id(), address);
    }
    if (!known.address.isSameAs(address)) {
      move(known, address);
    }
    return known;
  }

  private @Nullable Address usable(String host, int port) {
    try {
      return roster.address(host, port);
    } catch (Refusal none) {
      return null;
    }
  }

  private @Nullable Peer add(Master master, String id, Address address) {
    for (Peer other : master.peers) {
      if (other.address.isSameAs(address)) {
        events.emit(Level.NOTICE, "+sentinel-invalid-addr", other);
        removeEverywhere(other.runId);
      }
    }
    Peer peer = roster.addPeer(master, id, address);
    if (peer != null) {
      events.emit(Level.NOTICE, "+sentinel", peer);
      stateFile.changed();
    }
    return peer;
  }

  private void removeEverywhere(String id) {
    for (Master master : roster.masters()) {
      Peer peer = master.peer(id);
      if (peer != null) {
        roster.removePeer(peer);
      }
    }
  }

  private void move(Peer moved, Address address) {
    String where = "ip " + address.host() + " port " + address.port() + " for " + moved.runId;
    events.emit(Level.NOTICE, "+sentinel-address-switch", moved.master(), where);
    int others = 0;
    for (Master master : roster.masters()) {
      Peer peer = master.peer(moved.runId);
      if (peer != null) {
        peer.address = address;
        others += peer == moved ? 0 : 1;
      }
    }
    moved.link.close();
    moved.link.restart();
    stateFile.changed();
    if (others > 0) {
      String more = others + " additional matching instances";
      events.emit(Level.NOTICE, "+sentinel-address-update", moved, more);
    }
  }

  private void follow(Peer peer, Hello hello) {
    Master master = peer.master();
    Address next = usable(hello.masterHost(), hello.masterPort());
    if (next == null) {
      return;
    }
    master.configEpoch = hello.configEpoch();
    stateFile.changed();
    if (master.failover != null && master.failover.epoch < hello.configEpoch()) {
      // Cancel the local failover, because another Sentinel has completed a newer one.
      master.failover = null;
    }
    if (!master.address.isSameAs(next)) {
      Address old = master.address;
      events.emit(Level.WARNING, "+config-update-from", peer);
      succession.switchMaster(master, next);
      succession.runReconfigScript(master, false, old, next);
    }
  }
}
