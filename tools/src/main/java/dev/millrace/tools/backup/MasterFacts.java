package dev.millrace.tools.backup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.following.connection.StockMaster;
import dev.millrace.engine.keyspace.LaterType;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.snapshot.RdbWithAux;
import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.tools.aof.Branch;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The {@link SourceFacts} of a stock master, which a restore needs to apply its commands as it did.
 * Like a replica, a backup records them in each base.
 *
 * <p>Owned by: one thread at a time.
 */
final class MasterFacts {
  private final StockMaster master;
  private final boolean hasModules;
  private final SourceFacts facts;

  /** Queries the server. Call before PSYNC. */
  MasterFacts(StockMaster.Requests server, Consumer<String> report) throws IOException {
    List<String> unreadable = new ArrayList<>();
    master = new StockMaster(server, _ -> "", unreadable::add);
    hasModules = master.revealsFacts();
    // An assumed fact can stop a replay, and a restore has no directive that would override it.
    facts = hasModules ? ModuleTypes.factsOf(master) : SourceFacts.NONE;
    if (!unreadable.isEmpty()) {
      report.accept(
          "cannot read the server's module defaults (that needs Redis 8 and +config|get), so a restore assumes the standard ones");
    }
  }

  /** Returns the master's RDB with the facts added. */
  ReadableByteChannel addTo(ReadableByteChannel rdb) {
    return new RdbWithAux(rdb, facts.with(LaterType.MARK, "1").auxFields());
  }

  /** Whether the master's stream may follow the base. If not, reports the reason. */
  boolean mayFollow(Branch branch, Branch.Base base, Consumer<String> report) {
    try {
      if (!hasModules || !master.contradicts(branch.auxFields(base))) {
        return true;
      }
      report.accept("the server's modules or their settings need a full sync to be recorded");
    } catch (IOException e) {
      report.accept("cannot continue the existing backup: " + FileErrors.of(e));
    }
    return false;
  }
}
