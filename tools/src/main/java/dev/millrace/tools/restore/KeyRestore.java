package dev.millrace.tools.restore;

import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Restores chosen keys into a running server, from an AOF or from an RDB file. */
record KeyRestore(
    KeyChoice choice,
    boolean keepExpired,
    Login login,
    @Nullable String server,
    boolean dryRun,
    RestoreOutput out) {
  /** Loads and checks all shards first, so a failed check changes nothing. */
  void run(List<RestorePoint> points, LaterWrites laterWrites) throws IOException {
    try (OwnedKeys keys = new OwnedKeys();
        KeySender sender = connect()) {
      KeyChoice.Matches matches = choice.new Matches();
      keys.load(points, choice.selection());
      for (int i = 0; i < points.size(); i++) {
        RestorePoint point = points.get(i);
        keys.skippedCommands(i)
            .forEach(name ->
                out.report(
                    "note: skipped the unknown command "
                        + name
                        + ", which names none of the chosen keys"));
        if (keys.undatedCommands(i) > 0) {
          out.report(
              "note: the times of "
                  + keys.undatedCommands(i)
                  + " commands that depend on the clock are not recorded. Keys with the relative"
                  + " TTLs of Redis before 7.0 may expire late, and expired ones may be back");
        }
        keys.forEach(
            i,
            key -> {
              if (choice.includesDatabase(key.database()) && point.wasAlive(key)) {
                matches.add(key.database(), key.name());
              }
            });
      }
      matches.requireUnambiguous();

      long restored = send(points, keys, sender);
      if (restored == 0) {
        throw new IOException(RestoredKeys.ALL_EXPIRED);
      }
      if (sender != null) {
        sender.evictions().forEach(each -> out.report(each.warning()));
      }
      if (!choice.renames()) {
        laterWrites.report(keys, restored, this::isRestored, out);
      }
      if (!choice.wantsOnlyKeys() && keys.hasFunctionLibraries() && server != null) {
        throw new IOException(
            "--into restores the keys, but not the function libraries. Restore into a directory,"
                + " and copy them with FUNCTION DUMP and FUNCTION RESTORE; or ask for keys only,"
                + " with --keys '*'");
      }
    }
  }

  private boolean isRestored(RestorePoint point, PastKeys.PastKey key) {
    return choice.includesDatabase(key.database())
        && point.wasAlive(key)
        && (keepExpired || !key.isExpiredAt(System.currentTimeMillis()));
  }

  private long send(List<RestorePoint> points, OwnedKeys keys, @Nullable KeySender sender)
      throws IOException {
    List<RestoredKeys> shards =
        points.stream()
            .map(_ -> new RestoredKeys(out.writer(), choice, keepExpired, sender))
            .toList();
    // A slot migration can part a rule's keys, so all shards take the first turn together. A dry
    // run lists each shard's keys above its totals.
    for (int i = 0; sender != null && i < points.size(); i++) {
      offer(points.get(i), keys, i, shards.get(i), RestoredKeys.Turn.OTHER_KEYS);
    }
    for (int i = 0; i < points.size(); i++) {
      if (sender == null) {
        offer(points.get(i), keys, i, shards.get(i), RestoredKeys.Turn.OTHER_KEYS);
      }
      offer(points.get(i), keys, i, shards.get(i), RestoredKeys.Turn.RULE_SOURCES);
      shards.get(i).printTotals("as of " + points.get(i).describe());
    }
    return shards.stream().mapToLong(RestoredKeys::count).sum();
  }

  private static void offer(
      RestorePoint point, OwnedKeys keys, int index, RestoredKeys shard, RestoredKeys.Turn turn)
      throws IOException {
    keys.forEach(
        index,
        key -> {
          if (point.wasAlive(key)) {
            shard.offer(key, turn);
          }
        });
    shard.flush();
  }

  void importFile(Path file) throws IOException {
    try (KeySender sender = connect()) {
      new RdbImport(file, choice, out::report)
          .run(new RestoredKeys(out.writer(), choice, keepExpired, sender), sender);
    }
  }

  private @Nullable KeySender connect() throws IOException {
    return server == null || dryRun ? null : new KeySender(login, Address.parse(server));
  }
}
