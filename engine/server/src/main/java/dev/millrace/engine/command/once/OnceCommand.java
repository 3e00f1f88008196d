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
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.command.script.ScriptRunner;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.CommandLookup;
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
 * <p>Memory is bounded (law L7): a session keeps the replies for its last {@value #KEPT} sequence
 * numbers, each up to {@value #REPLY_BYTES_MAX} bytes.
 *
 * <p>Owned by: executor thread.
 */
public final class OnceCommand implements AutoCloseable {
  static final int KEPT = 128;
  static final int REPLY_BYTES_MAX = 64 << 10;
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
  private static final String LAST = "last";
  private static final byte[] TOO_LONG = {'-'};

  private static final CommandError BAD_SEQUENCE =
      new CommandError("ERR sequence must be a positive integer");

  private final CommandLookup commands;
  private final Supplier<ScriptRunner> runner;
  private final BooleanSupplier evicts;
  private final Client own;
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
      CommandLookup commands,
      ReplyPool replies,
      Supplier<ScriptRunner> runner,
      BooleanSupplier evicts) {
    this.commands = commands;
    this.runner = runner;
    this.evicts = evicts;
    own = new Client(0, null, new ReplyWriter(replies, new DroppedReplies()), 0);
    own.authenticate(true);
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
        .handledBy(call -> call.reply().bulk(SessionId.issued(call.nowMillis()).text()));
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
        .judgedBy(asked -> commandAt(asked, NESTED))
        .arguments(
            Argument.of("session", "string"),
            Argument.of("sequence", "integer"),
            Argument.of("command", "string"),
            Argument.of("arg", "string").multiple())
        .handledBy(this::run);
  }

  private List<KeyFinder.Key> keys(Request asked, int at) {
    Command nested = commandAt(asked, at + NESTED);
    // Report no keys if the wrapped command has the NOSCRIPT flag, because such a command is
    // rejected anyway. MILLRACE ONCE has that flag too, so this method does not recurse if one
    // MILLRACE ONCE wraps another.
    return nested == null || nested.has(NOSCRIPT)
        ? List.of()
        : KeyFinder.find(nested, asked, at + NESTED);
  }

  private @Nullable Command commandAt(Request asked, int argument) {
    if (argument >= asked.argc()) {
      return null;
    }
    Command named = (Command) commands.find(asked.address(argument), asked.length(argument));
    if (named == null || !named.isContainer() || argument + 1 >= asked.argc()) {
      return named;
    }
    String child = asked.text(argument + 1).toLowerCase(Locale.ROOT);
    return named.subcommands().getOrDefault(child, named);
  }

  private void run(Call call) {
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
    // runOnce() executes nested commands, which reuse this Call object. Save its state now and
    // restore it afterwards. The client's Request needs no copy, because the nested commands do not
    // modify it.
    Request asked = call.request();
    Client client = call.client();
    serverMillis = call.serverMillis();
    Call.Moment outer = call.moment();
    try {
      runOnce(client, asked, command, notes(asked, session), sequence, session);
    } finally {
      call.resume(outer);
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
    Request wrapped = nested(call.request());
    if (!runner.get().mayRun(call.client(), wrapped, command)) {
      throw new CommandError(
          "NOPERM this user has no permissions to run the '" + command.fullName() + "' command");
    }
    String clusterError = runner.get().denial(call.client(), wrapped, command);
    if (clusterError != null) {
      throw new CommandError(clusterError);
    }
    if (evicts.getAsBoolean()) {
      throw new CommandError(
          "ERR MILLRACE ONCE requires maxmemory-policy noeviction, so that deduplication"
              + " records are never evicted");
    }
    return command;
  }

  private Request nested(Request asked) {
    buffer.clear();
    for (int i = NESTED; i < asked.argc(); i++) {
      buffer.argument(asked.address(i), asked.length(i));
    }
    buffer.endMade(commands);
    buffer.select(0, request);
    return request;
  }

  /**
   * Returns the name of the key that stores the session's deduplication records. In a cluster, a
   * hash tag puts that key in the same slot as the wrapped command's keys.
   */
  private String notes(Request asked, SessionId session) {
    if (!runner.get().isInCluster()) {
      return "millrace:once:" + session.text();
    }
    int key = keys(asked, 0).getFirst().argument();
    int slot = SlotHashing.slot(asked.address(key), asked.length(key));
    return "{" + tags.of(slot) + "}millrace:once:" + session.text();
  }

  private void runOnce(
      Client client,
      Request asked,
      Command command,
      String notes,
      long sequence,
      SessionId session) {
    ReplyWriter reply = client.reply();
    own.select(client.database());
    own.user(client.user());
    byte[] known = runRead("HGET", notes, Long.toString(sequence));
    if (known != null) {
      repeat(reply, known);
      return;
    }
    byte[] noted = runRead("HGET", notes, LAST);
    long last = noted == null ? 0 : Long.parseLong(text(noted));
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
    own.reply().protocol(reply.protocol());
    running.run(own, nested(asked), command, serverMillis, true);
    ReplyBuffer answer = Objects.requireNonNull(own.reply().take(), "a command without a reply");
    byte[] note = answer.chainBytes() > REPLY_BYTES_MAX ? TOO_LONG : answer.chainToArray();
    for (ReplyBuffer piece = answer; piece != null; piece = piece.next()) {
      reply.raw(piece.address(), piece.length());
    }
    boolean failed = note.length > 1 && note[0] == '-';
    answer.discardChain();
    if (failed && running.effects() == effects) {
      // The command failed without changing anything, so store no deduplication record and allow a
      // retry.
      return;
    }
    note(notes, sequence, last, withProtocol(note, reply.protocol()), session);
  }

  private static byte[] withProtocol(byte[] note, int protocol) {
    byte[] marked = Arrays.copyOf(note, note.length + 1);
    marked[note.length] = (byte) ('0' + protocol);
    return marked;
  }

  private static void repeat(ReplyWriter reply, byte[] known) {
    int protocol = known[known.length - 1] - '0';
    byte[] answer = Arrays.copyOf(known, known.length - 1);
    if (answer.length == TOO_LONG.length) {
      throw new CommandError(
          "ERR the command was already executed, but its reply was too long to record");
    }
    if (protocol != reply.protocol()) {
      throw new CommandError(
          "ERR the command was already executed, and its reply is available only in RESP"
              + protocol);
    }
    reply.raw(answer);
  }

  private void note(String notes, long sequence, long last, byte[] answer, SessionId session) {
    String number = Long.toString(sequence);
    if (sequence <= last) {
      runWrite("HSET", notes, number, answer);
      return;
    }
    runWrite("HSET", notes, number, answer, LAST, number);
    for (long old = Math.max(1, last - KEPT + 1); old <= Math.min(last, sequence - KEPT); old++) {
      runWrite("HDEL", notes, Long.toString(old));
    }
    if (last == 0) {
      runWrite("PEXPIREAT", notes, Long.toString(session.beganMillis() + RECORDS_MILLIS));
    }
  }

  /** Runs an internal read command and returns its bulk reply, or null. */
  private byte @Nullable [] runRead(String... words) {
    byte[] reply = runInternal(Arrays.stream(words).map(OnceCommand::bytes).toArray(byte[][]::new));
    String header = text(reply).lines().findFirst().orElse("");
    if (!header.startsWith("$")) {
      throw CommandError.ofData(text(reply).substring(1).strip());
    }
    int length = Integer.parseInt(header.substring(1));
    int begin = header.length() + 2;
    return length < 0 ? null : Arrays.copyOfRange(reply, begin, begin + length);
  }

  private void runWrite(String command, String key, Object... rest) {
    byte[][] words = new byte[2 + rest.length][];
    words[0] = bytes(command);
    words[1] = bytes(key);
    for (int i = 0; i < rest.length; i++) {
      words[2 + i] = rest[i] instanceof byte[] given ? given : bytes(rest[i].toString());
    }
    byte[] _ = runInternal(words);
  }

  private byte[] runInternal(byte[]... words) {
    own.reply().protocol(2);
    buffer.clear();
    buffer.add(commands, words);
    buffer.select(0, request);
    Command command = Objects.requireNonNull((Command) request.command());
    runner.get().run(own, request, command, serverMillis, true);
    ReplyBuffer answer = Objects.requireNonNull(own.reply().take(), "a command without a reply");
    byte[] all = answer.chainToArray();
    answer.discardChain();
    return all;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() {
    own.transaction().close();
    own.reply().flush(null, false);
    buffer.close();
  }
}
