package dev.millrace.engine.replication.command;

import static dev.millrace.engine.command.Command.named;
import static dev.millrace.engine.command.CommandFlag.ADMIN;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.admin.info.InfoText;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.command.once.OnceCommand;
import dev.millrace.engine.persistence.rdb.DigestsAtOffset;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.attached.ResyncAudit;
import dev.millrace.engine.replication.forecast.OutageWindow;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Role;
import java.util.Iterator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The MILLRACE command: subcommands that have no Redis equivalent.
 *
 * <p>Runs on: executor thread.
 */
public final class MillraceCommand implements CommandGroup {
  private static final int DEFAULT_RESYNC_COUNT = 10;
  private static final int FIELDS = 14;
  private static final CommandError NO_VOTERS =
      new CommandError("ERR consensus-voters is not set: consensus is disabled on this server");
  private static final CommandError BAD_COUNT =
      new CommandError("ERR count should be greater than or equal to -1");

  private final ReplicaLinks replication;
  private final Role role;
  private final DigestCommand digest;
  private final TimesCommand times;
  private final OutageWindow window;
  private final ApplyCommand apply;
  private final OnceCommand once;
  private final ForgetCommand forget;

  public MillraceCommand(
      ReplicaLinks replication,
      Role role,
      DigestsAtOffset digests,
      WriteTimes writeTimes,
      OutageWindow window,
      Clients clients,
      Supplier<@Nullable ApplyControl> delayed,
      ForgetCommand forget,
      OnceCommand once) {
    this.forget = forget;
    this.once = once;
    this.replication = replication;
    this.role = role;
    this.window = window;
    this.apply = new ApplyCommand(delayed, clients);
    this.times = new TimesCommand(writeTimes, clients);
    this.digest = new DigestCommand(digests, clients);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        named("millrace")
            .arity(-2)
            .group("server")
            .since("7.0.0")
            .complexity("Depends on the subcommand.")
            .summary("Groups the subcommands that are specific to Millrace.")
            .subcommand(
                subcommand("resyncs", -2)
                    .complexity("O(N) where N is the number of decisions returned")
                    .summary("Returns recent resync decisions and their reasons.")
                    .arguments(Argument.of("count", "integer").optional())
                    .handledBy(this::resyncs))
            .subcommand(
                subcommand("apply", -3)
                    .complexity("O(1)")
                    .summary(
                        "Sets how far a delayed replica applies the replication stream, or"
                            + " makes it catch up.")
                    .arguments(
                        Argument.oneOf(
                            "action",
                            Argument.of("offset", "integer").after("UNTIL"),
                            Argument.of("unix-time-milliseconds", "unix-time").after("UNTIL TIME"),
                            Argument.token("catchup", "CATCHUP"),
                            Argument.token("resume", "RESUME")))
                    .handledBy(apply::run))
            .subcommand(
                named("digest")
                    .arity(-2)
                    .flags(ADMIN, NOSCRIPT, STALE)
                    .group("server")
                    .since("7.0.0")
                    .complexity("O(N) where N is the size of the dataset, in slices")
                    .summary("Returns the digest of the dataset at a replication offset.")
                    .arguments(
                        Argument.of("offset", "integer").after("AT").optional(),
                        Argument.oneOf(
                                "detail",
                                Argument.token("parts", "PARTS"),
                                Argument.of("part", "integer").after("KEYS"))
                            .optional())
                    .handledBy(digest::run))
            .subcommand(
                subcommand("history", 2)
                    .complexity("O(N) where N is the number of replication IDs, at most 65")
                    .summary(
                        "Returns the replication IDs and the offset up to which each is valid.")
                    .handledBy(this::history))
            .subcommand(
                subcommand("consensus", -2)
                    .complexity("O(1)")
                    .summary(
                        "Returns the state of the consensus group, or changes its leader"
                            + " or voters.")
                    .arguments(Argument.of("action", "string").optional().multiple())
                    .handledBy(_ -> {
                      throw NO_VOTERS;
                    }))
            .subcommand(times.declaration())
            .subcommand(once.session())
            .subcommand(once.once())
            .subcommand(
                subcommand("log", 2)
                    .complexity("O(N) where N is the number of files")
                    .summary("Returns the AOF files and the offsets that each holds.")
                    .handledBy(call -> LogFilesReply.write(call.reply(), replication)))
            .subcommand(writesSubcommand())
            .subcommand(
                subcommand("forget", 4)
                    .complexity("O(1)")
                    .summary("Removes a replica that will not return from the absent replicas.")
                    .arguments(Argument.of("ip", "string"), Argument.of("port", "integer"))
                    .handledBy(forget::run))
            .subcommand(
                subcommand("guard", 3)
                    .complexity("O(1)")
                    .summary(
                        "Used by Sentinel to make a replica keep its data if its master"
                            + " restarts without it.")
                    .arguments(Argument.of("milliseconds", "integer"))
                    .handledBy(this::guard))
            .subcommand(
                subcommand("help", 2)
                    .complexity("O(1)")
                    .summary("Lists the subcommands.")
                    .handledBy(help())));
  }

  private static CommandHandler help() {
    return HelpText.of(
        "MILLRACE",
        "APPLY (UNTIL <offset> | UNTIL TIME <milliseconds> | CATCHUP | RESUME)",
        "    On a replica with repl-apply-delay: UNTIL stops applying at an offset",
        "    or a time of receipt; CATCHUP applies up to that limit without delay;",
        "    RESUME cancels both and returns to the configured delay.",
        "CONSENSUS [TAKEOVER [FORCE] | VOTERS [ADD <host:port> | REMOVE <host:port>]]",
        "    With consensus-voters: the leader, the in-sync replicas and the voters.",
        "    TAKEOVER makes this node the leader if no acknowledged write is lost;",
        "    with FORCE it discards the writes that this node lacks.",
        "CONSENSUS CHANGES | FORGET <host:port>",
        "    CHANGES lists the last changes of the group that this node has seen.",
        "    FORGET stops counting a node that was removed for good.",
        "DIGEST [AT <offset>] [PARTS | KEYS <part>]",
        "    The digest of the dataset at this replication offset, or at the",
        "    first end of a unit after it, as DEBUG DIGEST computes it; with",
        "    the digests of 4096 parts, or of the keys of one part.",
        "FORGET <ip> <port>",
        "    Remove a replica that will not return from the absent replicas that",
        "    INFO lists. Returns 1, or 0 if it is not listed.",
        "GUARD <milliseconds>",
        "    Sent by Sentinel: if the master restarts without its data, the replica",
        "    keeps its own for this long, so that Sentinel can fail over.",
        "HISTORY",
        "    The current and previous replication IDs, newest first, each with",
        "    the offset up to which it is valid.",
        "LOG",
        "    The offsets of the replication stream held in memory and in each AOF",
        "    file, the bases, and the written and durable offsets.",
        "ONCE <session> <sequence> <command> [<arg> ...]",
        "    Runs a write at most once per session and sequence number; a retry",
        "    returns the original reply.",
        "RESYNCS [<count>]",
        "    The latest <count> resync decisions (default 10, -1 for all). Each",
        "    shows the replica, its request, the offsets held in memory and in the",
        "    AOF, the deciding rule, the setting that would have changed the",
        "    outcome, and the bytes and seconds it took.",
        "SESSION",
        "    Starts a session for ONCE, which lasts for a day.",
        "TIMES <offset>",
        "    Up to 1000 offsets from this one on, each with the Unix time in",
        "    milliseconds at which the replication stream ended there.",
        "WRITES",
        "    The bytes written to the replication stream in the last seven days,",
        "    in steps of 1 to 10 minutes, oldest first.");
  }

  private Command.Builder writesSubcommand() {
    return subcommand("writes", 2)
        .complexity("O(N) where N is the number of minutes, at most seven days")
        .summary("Returns the bytes written over the last seven days.")
        .handledBy(call -> window.writeHistory(call.reply()));
  }

  private static Command.Builder subcommand(String name, int arity) {
    return named(name)
        .arity(arity)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .group("server")
        .since("7.0.0");
  }

  private void guard(Call call) {
    long millis = call.longArgument(2);
    if (millis < 0) {
      throw new CommandError("ERR value is out of range, must be positive");
    }
    role.keepData(call.client(), millis);
    call.reply().ok();
  }

  /** MILLRACE HISTORY. {@code MasterHistory} parses this reply. */
  private void history(Call call) {
    ReplicationHistory history = replication.history();
    call.reply().map(1 + history.earlier().size());
    call.reply().bulk(history.id().toString());
    call.reply().integer(replication.offset());
    for (ReplicationHistory.Earlier before : history.earlier()) {
      call.reply().bulk(before.id().toString());
      call.reply().integer(before.validUpTo());
    }
  }

  private void resyncs(Call call) {
    if (call.argc() > 3) {
      throw new CommandError("ERR wrong number of arguments for 'millrace|resyncs' command");
    }
    long wanted = call.argc() == 2 ? DEFAULT_RESYNC_COUNT : call.longArgument(2, BAD_COUNT);
    if (wanted < -1) {
      throw BAD_COUNT;
    }
    ResyncAudit audit = replication.audit();
    long count = wanted == -1 ? audit.size() : Math.min(wanted, audit.size());
    call.reply().array(count);
    Iterator<ResyncAudit.Entry> entries = audit.newestFirst();
    for (long i = 0; i < count; i++) {
      write(call.reply(), entries.next());
    }
  }

  private static void write(ReplyWriter reply, ResyncAudit.Entry entry) {
    ResyncDecision decision = entry.decision();
    ResyncEnd end = entry.end();
    reply.map(FIELDS);
    reply.bulk("time-ms");
    reply.integer(entry.millis());
    reply.bulk("replica");
    reply.bulk(decision.replica());
    reply.bulk("asked-id");
    reply.bulk(decision.requestedId());
    reply.bulk("asked-offset");
    reply.integer(decision.requestedStart());
    reply.bulk("memory");
    range(reply, decision.memory());
    reply.bulk("log");
    range(reply, decision.log());
    reply.bulk("outcome");
    reply.bulk(InfoText.label(decision.outcome()));
    reply.bulk("rule");
    reply.bulk(InfoText.label(decision.rule()));
    reply.bulk("setting");
    reply.bulk(decision.setting());
    reply.bulk("bytes");
    reply.integer(end == null ? -1 : end.bytes());
    reply.bulk("microseconds");
    reply.integer(end == null ? -1 : end.micros());
    reply.bulk("state");
    reply.bulk(state(entry));
    reply.bulk("reason");
    reply.bulk(decision.explanation());
    reply.bulk("skipped-bytes");
    reply.integer(entry.skippedBytes());
  }

  private static void range(ReplyWriter reply, @Nullable OffsetRange range) {
    reply.array(range == null ? 0 : 2);
    if (range != null) {
      reply.integer(range.start());
      reply.integer(range.end());
    }
  }

  /** Summarizes a resync in one line, for INFO. */
  public static String summary(ResyncAudit.Entry entry) {
    ResyncDecision decision = entry.decision();
    ResyncEnd end = entry.end();
    return "outcome="
        + InfoText.label(decision.outcome())
        + ",rule="
        + InfoText.label(decision.rule())
        + ",setting="
        + decision.setting()
        + ",state="
        + state(entry)
        + ",bytes="
        + (end == null ? -1 : end.bytes())
        + ",microseconds="
        + (end == null ? -1 : end.micros());
  }

  /** The progress of a resync, as shown to clients. */
  static String state(ResyncAudit.Entry entry) {
    ResyncEnd end = entry.end();
    if (end != null) {
      return end.complete() ? "done" : "broken-off";
    }
    return entry.isInProgress() ? "under-way" : "unknown";
  }
}
