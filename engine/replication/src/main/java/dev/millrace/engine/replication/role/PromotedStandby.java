package dev.millrace.engine.replication.role;

import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.persistence.files.DiskUse;
import dev.millrace.engine.persistence.files.LineFile;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.resync.SentinelRequests;
import dev.millrace.engine.replication.role.PromotedMark.Standing;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Sentinels from demoting a server with priority 0 that an operator has promoted. They have
 * not promoted it, so they take it for a stray master, and would roll back its writes (law L5). A
 * {@link PromotedMark} carries that state through a restart.
 *
 * <p>Owned by: executor thread.
 */
public final class PromotedStandby implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PromotedStandby.class);

  /** A Sentinel sends a hello every 2 s. */
  private static final long DISSENT_MILLIS = 5_000;

  /** A Sentinel tries again every 10 to 20 s, for as long as its own master is up. */
  private static final long TWO_MASTERS_MILLIS = 60_000;

  /**
   * A stock Sentinel reads no priority from a master, so after its restart it could elect this one,
   * and its hellos would then end the protection. It skips a server whose link is down this long.
   */
  private static final long UNELECTABLE_LINK_DOWN_SECONDS = Integer.MAX_VALUE;

  private enum Marking {
    /** Also after a promotion without persistence, where a restart leaves no writes to protect. */
    UNMARKED,
    /** Found at the start. Until the dataset is loaded, no hello ends the protection. */
    LOADING,
    MARKED
  }

  private final Config config;
  private final Call running;
  private final Clients clients;
  private final LongSupplier clockMillis;
  private final PromotedMark mark;
  private final LineFile file;
  private final Cooldown sinceDissent = new Cooldown(DISSENT_MILLIS);
  private final Cooldown sinceRefusal = new Cooldown(TWO_MASTERS_MILLIS);
  private Standing standing = Standing.NONE;
  private Marking marking = Marking.UNMARKED;
  private String otherMaster = "";
  private long refusals;

  public PromotedStandby(
      Config config,
      Call running,
      Clients clients,
      FileJobs jobs,
      Executor executor,
      LongSupplier clockMillis) {
    this.config = config;
    this.running = running;
    this.clients = clients;
    this.clockMillis = clockMillis;
    mark = new PromotedMark(config);
    file = new LineFile(jobs, mark.path(), "that it was promoted by hand", executor, clockMillis);
  }

  /** Reads the mark, on the thread that starts the server. */
  public void restore() {
    standing = mark.read();
    marking = standing == Standing.NONE ? Marking.UNMARKED : Marking.LOADING;
  }

  /** Called once the dataset is loaded. */
  public void loaded() {
    // The first hello after a restart does not show that all Sentinels agree.
    sinceDissent.start(clockMillis.getAsLong());
    if (config.replication.replicaof.value().isSet()) {
      release("it has started as a replica");
    } else if (marking == Marking.LOADING) {
      marking = Marking.MARKED;
      if (isProtected()) {
        LOG.info("This server was promoted by hand, so no Sentinel can demote it");
      }
    }
  }

  private boolean isProtected() {
    return standing == Standing.PROTECTED;
  }

  private void become(Standing next) {
    standing = next;
    if (marking == Marking.MARKED) {
      file.set(mark.line(next));
    }
  }

  /**
   * Replies to a REPLICAOF NO ONE that has run; if it protects this server, once that is on disk.
   */
  public void replyToPromotion(Call call) {
    if (SentinelRequests.hasSentinelName(call.client())) {
      call.reply().ok();
      return;
    }
    promoted();
    if (marking == Marking.MARKED && call.client().connection() != null) {
      Waiting waiting = Waiting.begin(clients, call);
      file.whenSaved(failure -> waiting.end(client -> writeSaved(client.reply(), failure)));
    } else {
      call.reply().ok();
    }
  }

  private static void writeSaved(ReplyWriter reply, @Nullable String failure) {
    if (failure == null) {
      reply.ok();
    } else {
      reply.error(
          "ERR this server is a master now, but after a restart a Sentinel could demote it. Repair"
              + " its disk, and repeat the command: "
              + failure);
    }
  }

  /** Called when an operator's command has made this server a master. */
  public void promoted() {
    if (config.replication.replicaPriority.value() != 0) {
      release("REPLICAOF NO ONE has run with a replica-priority other than 0");
    } else if (!isProtected()) {
      become(Standing.PROTECTED);
      save();
      LOG.warn(
          "This server has replica-priority 0 and was promoted by hand, so no Sentinel can demote"
              + " it. Run CONFIG REWRITE, or remove replicaof from its arguments: it does not"
              + " start as a replica, which would discard its new writes");
    }
  }

  /** Ends the protection, if there is one, and deletes the mark. */
  void release(String why) {
    if (standing != Standing.NONE) {
      if (marking != Marking.UNMARKED) {
        file.set(null);
      }
      standing = Standing.NONE;
      marking = Marking.UNMARKED;
      sinceRefusal.cancel();
      LOG.warn("This server no longer counts as promoted by hand: {}", why);
    }
  }

  /** Writes the mark once the server has persistence, or retries a failed write. */
  public void save() {
    if (standing != Standing.NONE
        && marking == Marking.UNMARKED
        && !DiskUse.isMemoryOnly(config.persistence)) {
      marking = Marking.MARKED;
      file.set(mark.line(standing));
    }
    file.writeIfDue();
  }

  /**
   * Ends the protection at a hello that names this server as the master, unless another Sentinel
   * still names another. An operator reconfigures them one at a time.
   */
  public void published(Call call) {
    Connection from =
        isProtected() && marking != Marking.LOADING ? call.client().connection() : null;
    ReplicaOf master = from == null ? null : SentinelRequests.masterInHello(call);
    if (from == null || master == null) {
      return;
    }
    if (!SentinelRequests.isOwn(master, from, config.replication)) {
      sinceDissent.start(clockMillis.getAsLong());
    } else if (sinceDissent.isOver(clockMillis.getAsLong())) {
      become(Standing.MONITORED);
      sinceRefusal.cancel();
      LOG.warn("A Sentinel monitors this server as the master, so Sentinels may demote it again");
    }
  }

  /**
   * Refuses the EXEC of a Sentinel's demotion, whose other commands would disconnect the clients.
   */
  public @Nullable String refusal(Command command) {
    Client client = isProtected() && command.has(Trait.RUNS_QUEUE) ? running.current() : null;
    String master = client == null ? null : SentinelRequests.masterInTransaction(client);
    return master == null ? null : refuse(master);
  }

  /** Called before {@code REPLICAOF host port}. Refuses a Sentinel's, and obeys an operator's. */
  public void beforeDemotion(Call call) {
    if (isProtected() && SentinelRequests.hasSentinelName(call.client())) {
      throw new CommandError(refuse(SentinelRequests.masterIn(call.request())));
    }
    release("REPLICAOF has made it a replica");
  }

  private String refuse(String master) {
    if (!hasOtherMaster() || !master.equals(otherMaster)) {
      LOG.warn(
          "There are two masters: a Sentinel tried to make this server a replica of {}, and was"
              + " refused, because this server was promoted by hand. Keep clients away from one of"
              + " the two, and send REPLICAOF to that one (see docs/standby.md)",
          master);
    }
    otherMaster = master;
    refusals++;
    sinceRefusal.start(clockMillis.getAsLong());
    sinceDissent.start(clockMillis.getAsLong());
    return "ERR this server was promoted by hand with replica-priority 0, so a Sentinel cannot"
        + " demote it. To discard the writes that the other master lacks, send REPLICAOF on its own";
  }

  private boolean hasOtherMaster() {
    return !sinceRefusal.isOver(clockMillis.getAsLong());
  }

  /** Writes a master's INFO fields. */
  public void write(InfoWriter out) {
    out.field("promoted_by_hand", isProtected());
    if (isProtected()) {
      out.field("master_link_down_since_seconds", UNELECTABLE_LINK_DOWN_SECONDS);
    }
    out.field("refused_demotions", refusals);
    out.field("two_masters", hasOtherMaster());
    if (hasOtherMaster()) {
      out.field("other_master", otherMaster);
    }
  }

  @Override
  public void close() {
    file.close();
  }
}
