package dev.millrace.engine.changes;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.TaggedPing;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.snapshot.RdbFormat;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Intercepts the stream commands that target the change stream, and blocks their clients until
 * {@link Reader} has a reply.
 *
 * <p>Owned by: executor thread.
 */
final class Interceptor {
  private static final Logger LOG = LoggerFactory.getLogger(Interceptor.class);
  private static final byte[] STREAMS = StreamArguments.bytes("streams");
  private static final byte[] GROUP = StreamArguments.bytes("group");

  private final byte[] name;
  private final Request blocked = new Request();
  private final BitSet warnedDatabases = new BitSet();
  private @Nullable PluginContext server;
  private @Nullable Reader reader;

  /** A handler for a command that targets the change stream. */
  @FunctionalInterface
  private interface Handler {
    void handle(Call call);
  }

  Interceptor(byte[] name) {
    this.name = name;
  }

  /** Sets the reader that serves requests. Called before any client is served. */
  void serve(PluginContext context, Reader changeReader) {
    server = context;
    reader = changeReader;
    // Exempt the change stream from cluster redirects, because each shard has its own.
    context.commands().serveLocally(this::isNamedBy);
  }

  /** Wraps a command's handler to intercept uses of the change stream. */
  CommandHandler around(String command, CommandHandler handler) {
    return switch (command) {
      case "xread", "xreadgroup" ->
          call -> {
            int key = streamKeyIndex(call);
            if (key == 0) {
              handler.run(call);
            } else {
              read(call, key);
            }
          };
      case "xrange", "xrevrange", "xclaim", "xautoclaim" ->
          interceptAt(1, call -> read(call, 1), handler);
      case "xack", "xpending" -> interceptAt(1, this::submit, handler);
      case "xgroup|create",
          "xgroup|createconsumer",
          "xgroup|delconsumer",
          "xgroup|destroy",
          "xgroup|setid",
          "xinfo|consumers",
          "xinfo|groups" ->
          interceptAt(2, this::submit, handler);
      case "xlen" -> interceptAt(1, this::refuseToCount, handler);
      case "xinfo|stream" -> interceptAt(2, this::refuseToCount, handler);
      case "xadd", "xdel", "xsetid", "xtrim", "xdelex", "xackdel", "xcfgset", "xidmprecord" ->
          interceptAt(1, this::refuseToWrite, handler);
      case "rename", "renamenx", "copy" ->
          interceptAt(2, unless(Interceptor::copiesStream, handler), handler);
      case "restore", "restore-asking" ->
          interceptAt(1, unless(Interceptor::restoresStream, handler), handler);
      case "xnack" -> interceptAt(1, this::refuseToRelease, handler);
      case "ping" -> new TaggedPing(StreamState.MARKER).around(handler, this::receiveGroups);
      case "cluster|reset" ->
          call -> {
            handler.run(call);
            leaveShard();
          };
      default -> handler;
    };
  }

  /**
   * Starts a new replication history after CLUSTER RESET. If the node then joins another shard, its
   * change stream will not show the old shard's changes.
   *
   * <p>Does nothing if consensus is on, because CLUSTER RESET does not remove the node from its
   * consensus group.
   */
  private void leaveShard() {
    PluginContext context = Objects.requireNonNull(server);
    if (!context.config().consensus.isOn()) {
      context.role().startNewHistory();
    }
  }

  /** Whether a request is a stream command whose only key is the name of the change stream. */
  private boolean isNamedBy(Request request, Command command) {
    if (!command.group().equals("stream")) {
      return false;
    }
    List<KeyFinder.Key> keys = KeyFinder.find(command, request, 0);
    if (keys.size() != 1) {
      return false;
    }
    int key = keys.getFirst().argument();
    return Memory.equalAscii(request.address(key), request.length(key), name);
  }

  /**
   * Receives the consumer groups that the master sent in a PING: see {@link GroupReplication}.
   * Ignored during AOF replay, because the groups file is newer.
   */
  private void receiveGroups(Call call) {
    if (call.client().master() != null) {
      Objects.requireNonNull(reader).receive(call.request().bytes(1));
    }
  }

  /** Refuses a command that would create a real stream, which readers would get instead. */
  private Handler unless(Predicate<Call> createsStream, CommandHandler handler) {
    return call -> {
      if (createsStream.test(call)) {
        throw new CommandError(
            "ERR a stream named "
                + displayName()
                + " would hide the change stream; choose another name");
      }
      handler.run(call);
    };
  }

  private static boolean copiesStream(Call call) {
    return holdsStream(call, 1);
  }

  private static boolean restoresStream(Call call) {
    return call.length(3) > 0
        && RdbFormat.typeName(Memory.getByte(call.address(3)) & 0xff).startsWith("stream");
  }

  private static boolean holdsStream(Call call, int key) {
    long entry =
        call.database().findQuietly(call.address(key), call.length(key), call.keyHash(key));
    return entry != 0 && Entry.type(entry) == Entry.STREAM;
  }

  private CommandHandler interceptAt(int key, Handler action, CommandHandler otherwise) {
    return call -> {
      if (isChangeStreamKey(call, key)) {
        action.handle(call);
      } else {
        otherwise.run(call);
      }
    };
  }

  /**
   * Whether a key argument refers to the change stream. Never true for commands from a master or
   * the AOF.
   */
  private boolean isChangeStreamKey(Call call, int key) {
    return Memory.equalAscii(call.address(key), call.length(key), name)
        && !call.client().isMasterOrInternal()
        && !isRealStream(call, key);
  }

  private boolean isRealStream(Call call, int key) {
    if (!holdsStream(call, key)) {
      return false;
    }
    int database = call.client().database();
    if (!warnedDatabases.get(database)) {
      warnedDatabases.set(database);
      LOG.warn(
          "Database {} has a real stream named {}: stream commands there act on that key, not on"
              + " the change stream. Rename the key or set another change-stream-key",
          database,
          displayName());
    }
    return true;
  }

  /**
   * Returns the index of the XREAD or XREADGROUP argument that names the change stream, or 0 if
   * there is none.
   */
  private int streamKeyIndex(Call call) {
    int first = 1;
    while (first < call.argc() && !call.is(first, STREAMS)) {
      first += call.is(first, GROUP) ? 3 : 1;
    }
    first++;
    int streams = (call.argc() - first) / 2;
    for (int i = first; i < first + streams; i++) {
      if (isChangeStreamKey(call, i)) {
        if (streams > 1) {
          throw new CommandError(
              "ERR " + displayName() + " cannot be read together with other streams");
        }
        return i;
      }
    }
    return 0;
  }

  private String displayName() {
    return "'" + new String(name, StandardCharsets.ISO_8859_1) + "' (change-stream-key)";
  }

  private void refuseToWrite(Call call) {
    throw new CommandError("ERR " + displayName() + " is a view of the AOF and is read-only");
  }

  private void refuseToCount(Call call) {
    throw new CommandError(
        "ERR "
            + displayName()
            + " is generated from the AOF on demand, so its length is unknown; see INFO changes");
  }

  private void refuseToRelease(Call call) {
    throw new CommandError("ERR " + displayName() + " does not support XNACK: use XCLAIM");
  }

  private void read(Call call, int key) {
    Client client = call.client();
    Command command = call.command();
    String denied = denial(client, command, call.request(), key);
    if (denied != null) {
      throw new CommandError(denied);
    }
    PendingRequest pending = submit(call);
    if (command.has(CommandFlag.BLOCKING)) {
      // Check the permission again before replying, because it may be revoked while the client
      // waits.
      pending.checkBeforeAnswer(() -> {
        client.selectBlocked(blocked);
        return denial(client, command, blocked, key);
      });
    }
  }

  private @Nullable String denial(Client client, Command command, Request request, int key) {
    return client.user().mayReadView(command, request, key)
        ? null
        : "NOPERM "
            + displayName()
            + " exposes all keys: the user needs read permission on all keys, or a read pattern"
            + " that is exactly this name";
  }

  private PendingRequest submit(Call call) {
    Client client = call.client();
    if (client.mayNotBlock()) {
      throw new CommandError(
          "ERR "
              + displayName()
              + " is read from disk and cannot be used in a transaction or a script");
    }
    List<byte[]> arguments = new ArrayList<>(call.argc());
    // Use the canonical name, because the command may have been renamed.
    arguments.add(StreamArguments.bytes(call.command().fullName().split("\\|")[0]));
    for (int i = 1; i < call.argc(); i++) {
      arguments.add(call.request().bytes(i));
    }
    PluginContext context = Objects.requireNonNull(server);
    if (!context.role().isReplica() && !context.role().isComplete()) {
      throw new CommandError("TRYAGAIN " + displayName() + " is starting over in a new AOF");
    }
    ReplicaLinks replication = context.replication();
    List<byte[]> resolved =
        StreamArguments.resolveDollar(
            () -> new HistoryTags(replication.history()).before(replication.offset()), arguments);
    PendingRequest pending =
        new PendingRequest(
            context.clients(),
            client,
            resolved,
            call.command().isWrite(),
            replication,
            context.role().isReplica());
    pending.begin();
    Objects.requireNonNull(reader).submit(pending);
    return pending;
  }
}
