package dev.millrace.engine.admin.debug;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.Permissions;
import dev.millrace.engine.admin.ServerDeclarations;
import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.StoredTypes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The DEBUG command, for testing and introspection; guarded by {@code enable-debug-command}. As in
 * Redis, SLEEP, DIGEST and POPULATE deliberately block the whole server. No other subcommand blocks
 * the executor (law L6).
 *
 * <p>Owned by: executor thread.
 */
public final class DebugCommands implements CommandGroup {
  private static final Logger LOG = LoggerFactory.getLogger(DebugCommands.class);
  private static final CommandError NOT_ALLOWED =
      new CommandError(
          "ERR DEBUG command not allowed. If the enable-debug-command option is set to \"local\","
              + " you can run it from a local connection, otherwise you need to set this option in"
              + " the configuration file, and then restart the server.");
  private static final CommandError NOT_POSITIVE =
      new CommandError("ERR value is out of range, must be positive");
  private static final CommandError BAD_RELOAD =
      new CommandError("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.");
  private static final CommandError BAD_THRESHOLD =
      new CommandError("ERR argument must be a memory value bigger than 1 and smaller than 4gb");
  private static final CommandError NO_CLUSTER =
      new CommandError("ERR Debug option only available for cluster mode enabled setup!");
  private static final Set<String> RELOAD_OPTIONS = Set.of("nosave", "noflush", "merge");
  private static final int PAYLOAD_FRAME_BYTES = 11;
  private static final long LRU_CLOCK_MAX = (1 << 24) - 1;

  private final Environment environment;
  private final Config config;
  private final Clients clients;
  private final DebugActions actions;
  private final DumpPayload payload;
  private final DebugProtocol protocol = new DebugProtocol();
  private final DebugReplicate replicate = new DebugReplicate();
  private final DatasetDigest digest;
  private final CommandHandler rewriteAll;
  private final @Nullable CommandHandler clusterHandler;
  private final CommandHandler help =
      HelpText.of(
          "DEBUG",
          "CONFIG-REWRITE-FORCE-ALL",
          "    Rewrites the configuration file with a line for every directive.",
          "CLUSTERLINK KILL <to|from|all> <node-id>",
          "    Closes the cluster bus links to a node.",
          "DROP-CLUSTER-PACKET-FILTER <type>",
          "    Drops cluster packets of that type; -1 drops none.",
          "CHANGE-REPL-ID",
          "    Generates a new replication ID.",
          "DIGEST [redis-7.0|redis-7.2|valkey]",
          "    A digest of the whole dataset, as that server computes it (default: redis-7.0).",
          "DIGEST-VALUE <key> [<key> ...]",
          "    Digests of the values of keys.",
          "ERROR <text>",
          "    Replies with that error.",
          "HTSTATS <db>",
          "    Hash table statistics of a database.",
          "HTSTATS-KEY <key>",
          "    Hash table statistics of a key's value.",
          "LISTPACK <key>",
          "    Writes the size of a key's listpack to the server log.",
          "LOADAOF",
          "    Reloads the dataset from the AOF.",
          "LOG <message>",
          "    Writes a message to the server log.",
          "OBJECT <key>",
          "    Low-level information about a key's value.",
          "PAUSE-CRON <0|1>",
          "    Pauses or resumes the server's periodic tasks.",
          "POPULATE <count> [<prefix>] [<size>]",
          "    Creates string keys; they are not replicated.",
          "PROTOCOL <type>",
          "    Replies with a value of that type.",
          "QUICKLIST-PACKED-THRESHOLD <size>",
          "    Accepted; there is no such threshold.",
          "REPLICATE <command> [<argument> ...]",
          "    Sends that command to replicas and the AOF without running it here.",
          "REPLYBUFFER (PEAK-RESET-TIME <time>|RESIZING <0|1>)",
          "    Accepted; reply buffers are shared by all clients and never resized.",
          "RELOAD [NOSAVE] [NOFLUSH] [MERGE]",
          "    Saves the dataset and loads it again.",
          "SET-ACTIVE-EXPIRE <0|1>",
          "    Turns active expiry on or off.",
          "SET-DISABLE-DENY-SCRIPTS <0|1>",
          "    Whether scripts may run CLIENT, DEBUG and related commands.",
          "SET-SKIP-CHECKSUM-VALIDATION <0|1>",
          "    Whether RESTORE accepts a payload with a wrong checksum.",
          "SLEEP <seconds>",
          "    Blocks the server for that time.");

  /**
   * Creates the command.
   *
   * @param payload used to measure a value's serialized size
   * @param rewriteAll runs CONFIG REWRITE for every directive
   * @param clusterHandler handles the cluster subcommands; null outside a cluster
   */
  public DebugCommands(
      Environment environment,
      Config config,
      Clients clients,
      DebugActions actions,
      DumpPayload payload,
      CommandHandler rewriteAll,
      @Nullable CommandHandler clusterHandler) {
    this.environment = environment;
    this.rewriteAll = rewriteAll;
    this.clusterHandler = clusterHandler;
    this.config = config;
    this.clients = clients;
    this.actions = actions;
    this.payload = payload;
    this.digest = new DatasetDigest(payload, DigestDialect.REDIS_7_0);
  }

  @Override
  public void declare(CommandTable table) {
    replicate.commands(table);
    table.add(ServerDeclarations.debug().handledBy(this::debug));
  }

  private void debug(Call call) {
    if (!Permissions.allows(config.server.enableDebugCommand, call.client())) {
      throw NOT_ALLOWED;
    }
    String subcommand = call.text(1).toLowerCase(Locale.ROOT);
    int argc = call.argc();
    if (subcommand.equals("digest-value") && argc >= 2) {
      digestValues(call);
    } else if (subcommand.equals("digest") && argc == 3) {
      call.reply().simple(new DatasetDigest(payload, dialect(call)).of(call.keyspace()));
    } else if (subcommand.equals("reload")) {
      reload(call);
    } else if (subcommand.equals("populate") && argc >= 3 && argc <= 5) {
      populate(call);
      actions.populated();
    } else if (subcommand.equals("replicate") && argc >= 3) {
      replicate.run(call);
    } else if (subcommand.equals("replybuffer") && argc == 4) {
      replyBuffer(call);
    } else if ((subcommand.equals("clusterlink") && argc == 5)
        || (subcommand.equals("drop-cluster-packet-filter") && argc == 3)) {
      if (clusterHandler == null) {
        throw NO_CLUSTER;
      }
      clusterHandler.run(call);
    } else if (argc == 2) {
      plain(call, subcommand);
    } else if (argc == 3) {
      withArgument(call, subcommand);
    } else {
      throw unknown(call);
    }
  }

  private static CommandError unknown(Call call) {
    return new CommandError(
        "ERR unknown subcommand or wrong number of arguments for '"
            + call.text(1)
            + "'. Try DEBUG HELP.");
  }

  /**
   * Implements DEBUG REPLYBUFFER. It validates the arguments as Redis does, but has no effect,
   * because reply buffers are shared and never resized.
   */
  private static void replyBuffer(Call call) {
    String time = call.text(3).toLowerCase(Locale.ROOT);
    switch (call.text(2).toLowerCase(Locale.ROOT)) {
      case "peak-reset-time" -> {
        if (!time.equals("never") && !time.equals("reset")) {
          call.longArgument(3);
        }
      }
      case "resizing" -> {}
      default -> throw unknown(call);
    }
    call.reply().ok();
  }

  private void plain(Call call, String subcommand) {
    switch (subcommand) {
      case "help" -> help.run(call);
      case "digest" -> call.reply().simple(digest.of(call.keyspace()));
      case "change-repl-id" -> {
        actions.changeReplicationId();
        call.reply().ok();
      }
      case "config-rewrite-force-all" -> rewriteAll.run(call);
      case "loadaof" -> {
        Waiting waiting = Waiting.begin(clients, call);
        waiting.start(() -> actions.loadAof(replyTo(waiting)));
      }
      default -> throw unknown(call);
    }
  }

  private void withArgument(Call call, String subcommand) {
    switch (subcommand) {
      case "sleep" -> sleep(call);
      case "object" -> object(call);
      case "protocol" -> protocol.reply(call.reply(), call.text(2).toLowerCase(Locale.ROOT));
      case "error" -> call.reply().error(call.text(2));
      case "log" -> {
        LOG.warn("DEBUG LOG: {}", call.text(2));
        call.reply().ok();
      }
      case "set-active-expire" -> {
        actions.activeExpiry(!call.text(2).equals("0"));
        call.reply().ok();
      }
      case "pause-cron" -> {
        actions.cron(call.text(2).equals("0"));
        call.reply().ok();
      }
      case "htstats" -> DebugInternals.database(call);
      case "htstats-key" -> DebugInternals.value(call);
      case "listpack" -> DebugInternals.listpack(call);
      case "dict-resizing" -> call.reply().ok();
      case "set-disable-deny-scripts" -> {
        actions.unrestrictedScripts(!call.text(2).equals("0"));
        call.reply().ok();
      }
      case "set-skip-checksum-validation" -> {
        payload.ignoresChecksum(!call.text(2).equals("0"));
        call.reply().ok();
      }
      case "quicklist-packed-threshold" -> {
        if (!call.text(2).toLowerCase(Locale.ROOT).matches("[0-9]{1,10}(b|kb?|mb?|gb?)?")) {
          throw BAD_THRESHOLD;
        }
        call.reply().ok();
      }
      default -> throw unknown(call);
    }
  }

  private void sleep(Call call) {
    double seconds;
    try {
      seconds = Double.parseDouble(call.text(2));
    } catch (NumberFormatException none) {
      seconds = 0;
    }
    long end = environment.nanoTime() + (long) (Math.max(0, seconds) * 1e9);
    for (long left = end - environment.nanoTime(); left > 0; left = end - environment.nanoTime()) {
      environment.parkNanos(left);
    }
    call.reply().ok();
  }

  private void object(Call call) {
    long hash = call.keyHash(2);
    long entry = call.database().findIncludingExpired(call.address(2), call.length(2), hash);
    if (entry == 0) {
      throw CommandError.NO_SUCH_KEY;
    }
    boolean compress = config.persistence.rdbcompression.value();
    boolean encoded = payload.encode(entry, new StoredTypes(call.keyspace()), compress);
    int serialized = encoded ? payload.length() - PAYLOAD_FRAME_BYTES : Integer.MAX_VALUE;
    payload.done();
    long idle = call.keyspace().inspection().idleSeconds(entry);
    call.reply()
        .simple(
            "Value at:0x"
                + Long.toHexString(entry)
                + " refcount:1 encoding:"
                + call.keyspace().inspection().encodingName(entry)
                + " serializedlength:"
                + serialized
                + " lru:"
                + ((call.nowMillis() / 1000 - idle) & LRU_CLOCK_MAX)
                + " lru_seconds_idle:"
                + idle);
  }

  private static DigestDialect dialect(Call call) {
    return Arrays.stream(DigestDialect.values())
        .filter(dialect -> dialect.word.equalsIgnoreCase(call.text(2)))
        .findFirst()
        .orElseThrow(() -> unknown(call));
  }

  private void digestValues(Call call) {
    // A value may be refused, so the reply begins after the last one.
    List<String> digests = new ArrayList<>();
    for (int i = 2; i < call.argc(); i++) {
      long entry = call.database().inspect(call.address(i), call.length(i), call.keyHash(i));
      digests.add(digest.ofValue(entry, call.keyspace()));
    }
    call.reply().array(digests.size());
    digests.forEach(call.reply()::simple);
  }

  private void reload(Call call) {
    Set<String> options = new HashSet<>();
    for (int i = 2; i < call.argc(); i++) {
      options.add(call.text(i).toLowerCase(Locale.ROOT));
    }
    if (!RELOAD_OPTIONS.containsAll(options)) {
      throw BAD_RELOAD;
    }
    Waiting waiting = Waiting.begin(clients, call);
    // MERGE affects only function libraries. Keys from the file always replace existing keys.
    waiting.start(() ->
        actions.reload(
            !options.contains("nosave"),
            !options.contains("noflush"),
            options.contains("merge"),
            replyTo(waiting)));
  }

  private static Consumer<@Nullable String> replyTo(Waiting waiting) {
    return failure ->
        waiting.end(client -> {
          if (failure == null) {
            client.reply().ok();
          } else {
            client.reply().error("ERR " + failure);
          }
        });
  }

  private static void populate(Call call) {
    long count = call.longArgument(2, NOT_POSITIVE);
    long size = call.argc() == 5 ? call.longArgument(4, NOT_POSITIVE) : 0;
    if (count < 0 || size < 0 || size > Integer.MAX_VALUE) {
      throw NOT_POSITIVE;
    }
    String prefix = call.argc() >= 4 ? call.text(3) : "key";
    Database database = call.database();
    try (Region scratch = new Region(Math.max(64, size) + prefix.length() + 64)) {
      for (long i = 0; i < count; i++) {
        byte[] key = (prefix + ":" + i).getBytes(StandardCharsets.ISO_8859_1);
        byte[] value = ("value:" + i).getBytes(StandardCharsets.US_ASCII);
        long length = size == 0 ? value.length : size;
        long valueAt = scratch.address() + key.length;
        Memory.put(scratch.address(), key, 0, key.length);
        long hash = call.keyspace().hash(scratch.address(), key.length);
        if (database.peek(scratch.address(), key.length, hash) != 0) {
          continue;
        }
        Memory.fill(valueAt, length, (byte) 0);
        Memory.put(valueAt, value, 0, (int) Math.min(length, value.length));
        database.setString(
            scratch.address(), key.length, hash, valueAt, length, Database.NO_EXPIRY);
      }
    }
    call.reply().ok();
  }
}
