package dev.millrace.engine.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the write commands added after Redis 7.0 replicate and persist correctly. It sends
 * random commands to a master. A replica, a delayed replica and the restarted master must then all
 * hold the same values and expiry times. The master's data is the reference, because there is no
 * stock server to compare with.
 *
 * <p>Owned by: the test's thread.
 */
public final class LaterWrites {
  private static final int COMMANDS_PER_STEP = 400;
  private static final String ONCE = "millrace|once";

  /**
   * Command templates in the notation of {@code differential/commands.txt}. A template is skipped
   * if the plugin for its command is not installed.
   */
  private static final String TEMPLATES =
      """
      =9 HSETEX {hash} [FNX|FXX] [EX {sec}|PX {ms}|PX {soon}|EXAT {secat}|PXAT {msat}|KEEPTTL] {pairs}
      =3 HGETEX {hash} [EX {sec}|PX {ms}|PX {soon}|EXAT {secat}|PXAT {msat}|PXAT 1|PERSIST] {fields}
      =1 HGETDEL {hash} {fields}
      =2 HEXPIRE {hash} {sec} [NX|XX|GT|LT] {fields}
      =2 HPEXPIRE {hash} ({ms}|{soon}) [NX|XX|GT|LT] {fields}
      =2 HEXPIREAT {hash} ({secat}|1) [NX|XX|GT|LT] {fields}
      =2 HPEXPIREAT {hash} {msat} [NX|XX|GT|LT] {fields}
      =1 HPERSIST {hash} {fields}
      =2 BF.ADD {bloom} {m}
      =1 BF.MADD {bloom} {m}+
      =1 BF.RESERVE {bloom} 0.01 {c} [NONSCALING|EXPANSION 2]
      =1 BF.INSERT {bloom} [CAPACITY {c}] [ERROR 0.1] [NOCREATE|NONSCALING] ITEMS {m}+

      # Commands of Redis 7.0 that meet those values and their expiry times
      =3 HINCRBYFLOAT {hash} {few} {real}
      =2 HINCRBY {hash} {few} {int}
      =1 (HSET|HSETNX) {hash} {few} {int}
      =1 HDEL {hash} {few}
      =1 (RENAME|RENAMENX) {hash} {hash}
      =1 COPY {hash} {hash} [DB {db}] [REPLACE]
      =1 MOVE {hash} {db}
      =1 PEXPIRE ({hash}|{bloom}) ({ms}|{soon})
      =1 SORT digits GET hash:*->f1 GET hash:*->f2 STORE {list}
      """;

  private final long seed;
  private final SplittableRandom random;
  private final RandomArguments arguments;
  private final Set<String> sent = new TreeSet<>();
  private long sequence;

  /** Creates a run with the given random seed. */
  public LaterWrites(long seed) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    arguments = new RandomArguments(random);
  }

  /**
   * Sends random writes to the master, and compares the data of all servers. Also checks that the
   * run has used every write command that is newer than Redis 7.0.
   *
   * @param mixed if true, half of the commands are Redis 7.0 commands
   */
  public void run(int steps, boolean mixed) throws InterruptedException {
    try (InProcessServer master = InProcessServer.start("--repl-diskless-sync-delay", "0");
        InProcessServer replica = InProcessServer.start();
        InProcessServer delayed = InProcessServer.start("--repl-apply-delay", "1")) {
      for (Peer each : List.of(replica, delayed)) {
        each.follow(master.port());
        Followers.awaitLink(each);
      }
      Set<String> writes = writeCommands(master);
      CommandGrammar later =
          new CommandGrammar(
              TEMPLATES.lines().toList(), name -> writes.contains(name.toLowerCase(Locale.ROOT)));
      CommandGrammar common = mixed ? new CommandGrammar(_ -> true) : later;
      for (int step = 0; step < steps; step++) {
        write(master.client(), later, common);
        if (step == steps / 2) {
          master.client().call("BGREWRITEAOF");
        }
        Map<String, String> expected = contentsAfterExpiry(master);
        Followers.awaitOffset(master, replica);
        requireSame("the replica in step " + step, replica, expected);
      }
      requireAllSent(writes);

      Map<String, String> expected = contentsAfterExpiry(master);
      Followers.awaitOffset(master, delayed);
      delayed.client().call("MILLRACE", "APPLY", "CATCHUP");
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> delayed.infoField("replication", "repl_apply_state").equals("level"));
      requireSame("the delayed replica", delayed, expected);
      master.stop();
      master.restart();
      requireSame("the restarted master", master, expected);
    }
  }

  private void requireSame(String label, Peer server, Map<String, String> expected) {
    Map<String, String> found = contents(server);
    List<String> differences =
        Stream.concat(expected.keySet().stream(), found.keySet().stream())
            .distinct()
            .filter(name -> !Objects.equals(expected.get(name), found.get(name)))
            .map(name -> name + ": " + found.get(name) + " instead of " + expected.get(name))
            .toList();
    assertThat(differences).as("%s, seed %d", label, seed).isEmpty();
  }

  private void requireAllSent(Set<String> writes) {
    Set<String> later = new TreeSet<>(writes);
    // This test cannot send CLUSTER FLUSHSLOT, because a server accepts that command only from its
    // master. SlotDeletionTest covers it.
    later.remove("cluster|flushslot");
    try (RealRedis redis = RealRedis.start()) {
      later.removeAll(writeCommands(redis));
    }
    assertThat(sent).as("every write command that Redis 7.0 lacks needs a form").containsAll(later);
  }

  private static Set<String> writeCommands(Peer server) {
    return new TreeSet<>(
        texts(server.client().call("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write")));
  }

  private void write(RespClient client, CommandGrammar later, CommandGrammar common) {
    String session = client.text("MILLRACE", "SESSION");
    client.call("SADD", "digits", 0, 1, 2, 3, 4);
    for (int i = 0; i < COMMANDS_PER_STEP; i++) {
      switch (random.nextInt(20)) {
        case 0, 1, 2 -> {
          client.call("MULTI");
          client.call(next(later).toArray());
          client.call(next(common).toArray());
          client.call("EXEC");
        }
        case 3 -> wrapped(client, List.of("EVAL", "return redis.pcall(unpack(ARGV))", 0), later);
        case 4 -> {
          sent.add(ONCE);
          wrapped(client, List.of("MILLRACE", "ONCE", session, ++sequence), later);
        }
        case 5 -> dumpAndRestore(client);
        default -> client.call(next(random.nextBoolean() ? later : common).toArray());
      }
    }
  }

  private void wrapped(RespClient client, List<Object> wrapper, CommandGrammar grammar) {
    List<Object> command = new ArrayList<>(wrapper);
    command.addAll(next(grammar));
    client.call(command.toArray());
  }

  private List<Object> next(CommandGrammar grammar) {
    List<Object> command = grammar.scriptable(random).make(arguments);
    sent.add(command.getFirst().toString().toLowerCase(Locale.ROOT));
    return command;
  }

  /**
   * Copies a hash with DUMP and RESTORE, and a Bloom filter with BF.SCANDUMP and BF.LOADCHUNK. A
   * command template cannot express this, because the second command needs the reply to the first.
   */
  private void dumpAndRestore(RespClient client) {
    if (client.call("DUMP", "hash:" + random.nextInt(5)) instanceof byte[] payload) {
      client.call("RESTORE", "hash:" + random.nextInt(5), 0, payload, "REPLACE");
    }
    String filter = "bloom:" + random.nextInt(5);
    client.call("DEL", "bloom:copy");
    Object cursor = 0L;
    while (client.call("BF.SCANDUMP", filter, cursor) instanceof List<?> part
        && !part.getFirst().equals(0L)) {
      cursor = part.getFirst();
      client.call("BF.LOADCHUNK", "bloom:copy", cursor, part.getLast());
      sent.add("bf.loadchunk");
    }
  }

  /** Waits until all short TTLs have expired, then returns the master's data. */
  private static Map<String, String> contentsAfterExpiry(Peer master) throws InterruptedException {
    Thread.sleep(2L * RandomArguments.SOON_MILLIS);
    // Wait for active expiry to delete the expired hash fields. Reads hide those fields, but the
    // digest still includes them.
    await().pollInSameThread().until(() -> !storesExpiredFields(master.client()));
    return contents(master);
  }

  private static boolean storesExpiredFields(RespClient client) {
    for (int database = 0; database < RandomArguments.DATABASES; database++) {
      client.call("SELECT", database);
      for (String key : texts(client.call("KEYS", "*"))) {
        if (client.call("HKEYS", key) instanceof List<?> shown
            && client.call("HLEN", key) instanceof Long stored
            && stored > shown.size()) {
          return true;
        }
      }
    }
    return false;
  }

  private static Map<String, String> contents(Peer server) {
    RespClient client = server.client();
    Map<String, String> contents = new TreeMap<>();
    for (int database = RandomArguments.DATABASES - 1; database >= 0; database--) {
      client.call("SELECT", database);
      for (String key : texts(client.call("KEYS", "*"))) {
        String name = database + " " + key;
        if (client.call("HKEYS", key) instanceof List<?> fields) {
          for (Object field : fields) {
            contents.put(
                name + " " + RespClient.render(field),
                client.text("HPEXPIRETIME", key, "FIELDS", 1, field));
          }
        }
        contents.put(
            name, client.text("DEBUG", "DIGEST-VALUE", key) + client.text("PEXPIRETIME", key));
      }
    }
    return contents;
  }

  private static List<String> texts(@Nullable Object reply) {
    return ((List<?>) Objects.requireNonNull(reply)).stream().map(RespClient::render).toList();
  }
}
