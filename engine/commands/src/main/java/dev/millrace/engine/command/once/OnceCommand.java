package dev.millrace.engine.command.once;

import static dev.millrace.engine.command.Command.named;
import static dev.millrace.engine.command.CommandFlag.BLOCKING;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.MOVABLEKEYS;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Deduplicating;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.command.script.ScriptRunner;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Idempotent retries: {@code MILLRACE SESSION} and {@code MILLRACE ONCE session sequence command
 * …}. A write runs only once, however often the client retries after a lost reply.
 *
 * <p>The reply is stored as a deduplication record, in an ordinary hash key in the command's slot.
 * The record is propagated atomically with the write. Any node that has the write therefore has the
 * record: a promoted replica, a restarted server, or the slot's new owner.
 *
 * <p>A record belongs to the user and the command that made it. Their {@link Fingerprint} is in a
 * field of its own, so that every release can read the reply.
 *
 * <p>Memory is bounded (law L7): a session keeps the replies for its last {@value #KEPT} sequence
 * numbers, each up to {@value Records#REPLY_BYTES_MAX} bytes.
 *
 * <p>Owned by: executor thread.
 */
public final class OnceCommand implements Deduplicating, AutoCloseable {
  static final int KEPT = 128;

  private static final long SESSION_MILLIS = TimeUnit.HOURS.toMillis(24);

  /**
   * The lifetime of deduplication records. It exceeds the session lifetime, so that records never
   * expire while their session is valid.
   */
  private static final long RECORDS_MILLIS = 2 * SESSION_MILLIS;

  private static final long CLOCK_SKEW_MILLIS = TimeUnit.HOURS.toMillis(1);

  private static final int SESSION = 2;
  private static final int SEQUENCE = 3;
  private static final int NESTED = 4;
  private static final int NAME_BYTES_MAX = 128;
  private static final String LAST = "last";
  private static final String OWNER = "by:";

  private static final CommandError BAD_SEQUENCE =
      new CommandError("ERR sequence must be a positive integer");

  private final CommandTable commands;
  private final Supplier<ScriptRunner> runner;
  private final BooleanSupplier evicts;
  private final Client internalClient;
  private final RequestBuffer buffer = new RequestBuffer(16 << 10);
  private final Request request = new Request();
  private final SlotTags tags = new SlotTags();
  private long serverMillis;

  /**
   * Creates the command.
   *
   * @param evicts tells whether the current memory settings could evict the keys that hold
   *     deduplication records
   */
  public OnceCommand(
      CommandTable commands,
      ReplyPool replies,
      Supplier<ScriptRunner> runner,
      BooleanSupplier evicts) {
    this.commands = commands;
    this.runner = runner;
    this.evicts = evicts;
    internalClient = new Client(0, null, new ReplyWriter(replies, new DroppedReplies()), 0);
    internalClient.authenticate(true);
  }

  /** MILLRACE SESSION. */
  public Command.Builder session() {
    return named("session")
        .arity(2)
        .flags(FAST)
        .group("generic")
        .since("7.0.0")
        .complexity("O(1)")
        .summary("Starts a session of numbered commands for MILLRACE ONCE.")
        .handledBy(call -> call.reply().bulk(SessionId.generate(call.nowMillis()).text()));
  }

  /** MILLRACE ONCE. */
  public Command.Builder once() {
    return named("once")
        .arity(-6)
        .flags(WRITE, NOSCRIPT, MOVABLEKEYS)
        .group("generic")
        .since("7.0.0")
        .complexity("Depends on the command.")
        .summary("Runs a write exactly once, however often it is retried (idempotent retries).")
        .keys(new KeySpec(-1, "", 0, KeySpec.Find.UNKNOWN, 0, 0, 0, List.of("RW"), ""))
        .keysOf(this::keys)
        .flagsResolvedBy(original -> commandAt(original, NESTED))
        .arguments(
            Argument.of("session", "string"),
            Argument.of("sequence", "integer"),
            Argument.of("command", "string"),
            Argument.of("arg", "string").multiple())
        .handledBy(this);
  }

  private List<KeyFinder.Key> keys(Request original, int at) {
    Command nested = commandAt(original, at + NESTED);
    // MILLRACE ONCE refuses to wrap a NOSCRIPT command, so report no keys for one. This also
    // prevents recursion, because MILLRACE ONCE is itself a NOSCRIPT command.
    return nested == null || nested.has(NOSCRIPT) || !nested.accepts(original.argc() - at - NESTED)
        ? List.of()
        : KeyFinder.find(nested, original, at + NESTED);
  }

  private @Nullable Command commandAt(Request original, int argument) {
    if (argument >= original.argc()) {
      return null;
    }
    Command named = commands.typed().find(original.address(argument), original.length(argument));
    if (named == null || !named.isContainer() || argument + 1 >= original.argc()) {
      return named;
    }
    String child = original.text(argument + 1, NAME_BYTES_MAX).toLowerCase(Locale.ROOT);
    return named.subcommands().getOrDefault(child, named);
  }

  @Override
  public boolean hasCompleted(Client client, Request original) {
    SessionId session = SessionId.of(original.text(SESSION));
    internalClient.select(client.database());
    try {
      return session != null
          && !keys(original, 0).isEmpty()
          && runRead("HGET", recordsKey(original, session), original.text(SEQUENCE)) != null;
    } catch (CommandError malformed) {
      return false;
    }
  }

  @Override
  public void run(Call call) {
    SessionId session = SessionId.of(call.text(SESSION));
    if (session == null) {
      throw new CommandError(
          "ERR '" + call.text(SESSION) + "' is not a valid session ID: see MILLRACE SESSION");
    }
    long sequence = call.longArgument(SEQUENCE, BAD_SEQUENCE);
    if (sequence < 1) {
      throw BAD_SEQUENCE;
    }
    long age = call.nowMillis() - session.beganMillis();
    if (age > SESSION_MILLIS || age < -CLOCK_SKEW_MILLIS) {
      throw new CommandError(
          "ERR session expired; the outcome of its commands is no longer recorded");
    }
    Command command = requireSupported(call);
    // Save and restore the Call, because runOnce() reuses it to run other commands. Those commands
    // do not modify the client's Request, so it needs no copy.
    Request original = call.request();
    Client client = call.client();
    serverMillis = call.serverMillis();
    Call.SavedState outer = call.saveState();
    try {
      runOnce(client, original, command, recordsKey(original, session), sequence, session);
    } finally {
      internalClient.reply().truncate(0);
      call.restoreState(outer);
    }
  }

  private Command requireSupported(Call call) {
    Command command = commandAt(call.request(), NESTED);
    String name = call.text(NESTED);
    if (command == null || command.handler() == null) {
      throw new CommandError("ERR unknown command '" + name + "'");
    }
    if (!command.accepts(call.argc() - NESTED)) {
      throw new CommandError(
          "ERR wrong number of arguments for '" + command.fullName() + "' command");
    }
    if (!command.isWrite()
        || command.has(NOSCRIPT)
        || command.has(BLOCKING)
        || keys(call.request(), 0).isEmpty()) {
      throw new CommandError(
          "ERR MILLRACE ONCE supports only non-blocking write commands that name their keys");
    }
    Refusal refusal =
        runner.get().check(Route.ONCE, call.client(), nested(call.request()), command);
    if (refusal != null) {
      throw new CommandError(refusal.text());
    }
    return command;
  }

  private Request nested(Request original) {
    buffer.clear();
    for (int i = NESTED; i < original.argc(); i++) {
      buffer.argument(original.address(i), original.length(i));
    }
    buffer.endGenerated(commands.typed());
    buffer.select(0, request);
    return request;
  }

  /**
   * Returns the name of the key that stores the session's deduplication records. In a cluster, a
   * hash tag puts that key in the same slot as the wrapped command's keys.
   */
  private String recordsKey(Request original, SessionId session) {
    if (!runner.get().isInCluster()) {
      return "millrace:once:" + session.text();
    }
    int key = keys(original, 0).getFirst().argument();
    int slot = SlotHashing.slot(original.address(key), original.length(key));
    return "{" + tags.of(slot) + "}millrace:once:" + session.text();
  }

  private void runOnce(
      Client client,
      Request original,
      Command command,
      String recordsKey,
      long sequence,
      SessionId session) {
    ReplyWriter reply = client.reply();
    internalClient.select(client.database());
    internalClient.user(client.user());
    byte[] stored = runRead("HGET", recordsKey, Long.toString(sequence));
    String fingerprint = Fingerprint.of(client.user(), command, original, NESTED);
    if (stored != null) {
      requireOwner(original, command, recordsKey, sequence, fingerprint);
      reply.raw(Records.reply(stored, reply.protocol()));
      return;
    }
    if (evicts.getAsBoolean()) {
      throw new CommandError(
          "ERR MILLRACE ONCE requires maxmemory-policy noeviction, so that deduplication records"
              + " are never evicted");
    }
    byte[] storedLast = runRead("HGET", recordsKey, LAST);
    long last = storedLast == null ? 0 : Records.sequence(storedLast);
    if (sequence <= last - KEPT) {
      throw new CommandError(
          "ERR sequence number "
              + sequence
              + " is too old: this session is at "
              + last
              + ", and only the last "
              + KEPT
              + " are recorded");
    }
    ScriptRunner running = runner.get();
    int effects = running.effects();
    internalClient.reply().protocol(reply.protocol());
    running.run(internalClient, nested(original), command, serverMillis, true);
    ReplyBuffer result =
        Objects.requireNonNull(internalClient.reply().take(), "a command without a reply");
    byte[] recorded = Records.of(result, reply.protocol());
    for (ReplyBuffer piece = result; piece != null; piece = piece.next()) {
      reply.raw(piece.address(), piece.length());
    }
    boolean failed = Records.isError(recorded);
    result.discardChain();
    if (failed && running.effects() == effects) {
      // The command failed without changing anything, so store no deduplication record and allow a
      // retry.
      return;
    }
    storeRecord(recordsKey, sequence, last, recorded, fingerprint, session);
  }

  private void requireOwner(
      Request original, Command command, String recordsKey, long sequence, String fingerprint) {
    byte[] owner = runRead("HGET", recordsKey, OWNER + sequence);
    if (owner != null && !text(owner).equals(fingerprint)) {
      throw new CommandError(
          "ERR sequence number "
              + sequence
              + " was used for another command or by another user; this command was not executed:"
              + " send it with a new number");
    }
    // Records of 0.9.0 and earlier name no owner, so their reply may come from any key.
    if (owner == null && !internalClient.user().mayReadAllKeys(command, nested(original))) {
      throw new CommandError(
          "ERR a command with this sequence number was already executed, but its record names no"
              + " user, so only a user who may read all keys gets the reply");
    }
  }

  private void storeRecord(
      String recordsKey,
      long sequence,
      long last,
      byte[] result,
      String fingerprint,
      SessionId session) {
    String number = Long.toString(sequence);
    if (sequence <= last) {
      runWrite("HSET", recordsKey, number, result, OWNER + number, fingerprint);
      return;
    }
    runWrite("HSET", recordsKey, number, result, OWNER + number, fingerprint, LAST, number);
    for (long old = Math.max(1, last - KEPT + 1); old <= Math.min(last, sequence - KEPT); old++) {
      runWrite("HDEL", recordsKey, Long.toString(old), OWNER + old);
    }
    if (last == 0) {
      runWrite("PEXPIREAT", recordsKey, Long.toString(session.beganMillis() + RECORDS_MILLIS));
    }
  }

  /** Runs an internal read command and returns its bulk reply, or null. */
  private byte @Nullable [] runRead(String... args) {
    byte[] reply = runInternal(Arrays.stream(args).map(OnceCommand::bytes).toArray(byte[][]::new));
    String header = text(reply).lines().findFirst().orElse("");
    if (!header.startsWith("$")) {
      throw CommandError.ofData(text(reply).substring(1).strip());
    }
    int length = Integer.parseInt(header.substring(1));
    int begin = header.length() + 2;
    return length < 0 ? null : Arrays.copyOfRange(reply, begin, begin + length);
  }

  private void runWrite(String command, String key, Object... rest) {
    byte[][] args = new byte[2 + rest.length][];
    args[0] = bytes(command);
    args[1] = bytes(key);
    for (int i = 0; i < rest.length; i++) {
      args[2 + i] = rest[i] instanceof byte[] given ? given : bytes(rest[i].toString());
    }
    byte[] _ = runInternal(args);
  }

  private byte[] runInternal(byte[]... args) {
    internalClient.reply().protocol(2);
    buffer.clear();
    buffer.add(commands, args);
    buffer.select(0, request);
    Command command = Objects.requireNonNull((Command) request.command());
    runner.get().run(internalClient, request, command, serverMillis, true);
    ReplyBuffer result =
        Objects.requireNonNull(internalClient.reply().take(), "a command without a reply");
    try {
      return Records.copyOf(result);
    } finally {
      result.discardChain();
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() {
    internalClient.transaction().close();
    internalClient.reply().flush(null, false);
    buffer.close();
  }
}
