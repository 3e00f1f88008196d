package dev.millrace.engine.replication.command;

import static dev.millrace.engine.command.Command.named;
import static dev.millrace.engine.command.CommandFlag.ADMIN;
import static dev.millrace.engine.command.CommandFlag.ALLOW_BUSY;
import static dev.millrace.engine.command.CommandFlag.BLOCKING;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.NO_ASYNC_LOADING;
import static dev.millrace.engine.command.CommandFlag.NO_MULTI;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.transfer.SegmentProtocol;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.core.ShutdownProgress;
import dev.millrace.engine.core.StreamPosition;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.absent.ReplicaList;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaOptions;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Failover;
import dev.millrace.engine.replication.role.LinkStatus;
import dev.millrace.engine.replication.role.PromotedStandby;
import dev.millrace.engine.replication.role.Role;
import java.nio.charset.StandardCharsets;
import java.util.function.LongFunction;

/**
 * The commands of replication: a replica's handshake and requests, REPLICAOF, ROLE and WAIT.
 *
 * <p>Runs on: executor thread.
 */
public final class ReplicationCommands implements CommandGroup {
  private static final CommandError INVALID_PORT = new CommandError("ERR Invalid master port");
  private static final byte[] NO = ascii("no");
  private static final byte[] ONE = ascii("one");
  private static final byte[] LISTENING_PORT = ascii("listening-port");
  private static final byte[] IP_ADDRESS = ascii("ip-address");
  private static final byte[] NODE_NAME = ascii("node-name");
  private static final byte[] CONSENSUS = ascii("consensus");
  private static final byte[] CAPA = ascii("capa");
  private static final byte[] FAILOVER = ascii("failover");
  private static final byte[] ACK = ascii("ack");
  private static final byte[] FACK = ascii("fack");
  private static final byte[] QUEUED = ascii("queued");
  private static final byte[] WRITABLE = ascii("writable");
  private static final byte[] POSITION = ascii("position");
  private static final byte[] OTHER_REPLICAS = ascii(ReplicaList.OPTION);
  private static final byte[] SEGMENT_BEFORE = ascii(SegmentProtocol.DESCRIBE);
  private static final byte[] SEGMENT = ascii(SegmentProtocol.SEND);
  private static final byte[] BASE_FIRST = ascii(BaseFirstTerms.OPTION);
  private static final byte[] BASE_ONLY = ascii(BaseFirstTerms.ONLY_OPTION);
  private static final byte[] BASE_FOR = ascii(BaseFirstTerms.QUERY_OPTION);
  private static final byte[] GAP = ascii(BaseFirstTerms.GAP_OPTION);
  private static final byte[] GETACK = ascii("getack");
  private static final byte[] SET_RDB_CLIENT_ID = ascii("set-rdb-client-id");
  private static final byte[] VERSION = ascii("version");
  private static final byte[] RDB_CHANNEL = ascii("rdb-channel");
  private static final byte[] MAIN_CLIENT_ID = ascii("main-ch-client-id");
  private static final byte[] SYNC_LESS = ascii("sync-less");
  private static final byte[] RESUME_BASE = ascii(BasePart.OPTION);
  private static final byte[] RDB_ONLY = ascii("rdb-only");
  private static final byte[] RDB_FILTER_ONLY = ascii("rdb-filter-only");

  private static final CommandError BAD_TIMEOUT =
      new CommandError("ERR timeout is not an integer or out of range");

  private final ReplicaLinks replication;
  private final Role role;
  private final Failover failover;
  private final PromotedStandby standby;
  private final ShutdownProgress shutdown;
  private final LongFunction<StreamPosition> position;
  private final CommandHandler otherReplicas;

  /**
   * Creates the commands.
   *
   * @param position supplies the reply to {@code REPLCONF position}
   * @param otherReplicas handles {@code REPLCONF other-replicas}
   */
  public ReplicationCommands(
      ReplicaLinks replication,
      Role role,
      Failover failover,
      PromotedStandby standby,
      ShutdownProgress shutdown,
      LongFunction<StreamPosition> position,
      CommandHandler otherReplicas) {
    this.otherReplicas = otherReplicas;
    this.replication = replication;
    this.role = role;
    this.failover = failover;
    this.standby = standby;
    this.shutdown = shutdown;
    this.position = position;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        server("psync", -3)
            .flags(ADMIN, NOSCRIPT, NO_ASYNC_LOADING, NO_MULTI)
            .since("2.8.0")
            .summary("Requests the replication stream from an offset.")
            .arguments(Argument.of("replicationid", "string"), Argument.of("offset", "integer"))
            .handledBy(this::psync));
    table.add(
        server("sync", 1)
            .flags(ADMIN, NOSCRIPT, NO_ASYNC_LOADING, NO_MULTI)
            .since("1.0.0")
            .summary(
                "Requests a full sync and the replication stream, as replicas before Redis"
                    + " 2.8 do.")
            .handledBy(this::sync));
    table.add(
        server("replconf", -1)
            .flags(ADMIN, NOSCRIPT, LOADING, STALE, ALLOW_BUSY)
            .since("3.0.0")
            .summary(
                "Exchanges replication settings and acknowledgements between a replica and"
                    + " its master.")
            .handledBy(this::replconf));
    for (String name : new String[] {"replicaof", "slaveof"}) {
      table.add(
          server(name, 3)
              .flags(ADMIN, NOSCRIPT, STALE, NO_ASYNC_LOADING)
              .traits(Trait.CHANGES_ROLE)
              .since(name.equals("slaveof") ? "1.0.0" : "5.0.0")
              .summary("Makes this server a master (NO ONE) or a replica.")
              .arguments(
                  Argument.oneOf(
                      "args",
                      Argument.block(
                          "host-port",
                          Argument.of("host", "string"),
                          Argument.of("port", "integer")),
                      Argument.block(
                          "no-one", Argument.token("no", "NO"), Argument.token("one", "ONE"))))
              .handledBy(this::replicaOf));
    }
    table.add(FailoverCommand.declaration(failover));
    table.add(
        server("role", 1)
            .flags(NOSCRIPT, LOADING, STALE, FAST)
            .categories("admin", "dangerous")
            .since("2.8.12")
            .summary("Returns the replication role of this server.")
            .handledBy(this::role));
    table.add(
        named("wait")
            .arity(3)
            .flags(NOSCRIPT)
            .categories("connection")
            .tips("request_policy:all_shards", "response_policy:agg_min")
            .group("generic")
            .since("3.0.0")
            .complexity("O(1)")
            .summary("Waits until enough replicas have acknowledged this client's writes.")
            .arguments(Argument.of("numreplicas", "integer"), Argument.of("timeout", "integer"))
            .handledBy(this::waitForReplicas));
    table.add(
        named("waitaof")
            .arity(4)
            .flags(BLOCKING)
            .categories("connection")
            .tips("request_policy:all_shards", "response_policy:agg_min")
            .group("generic")
            .since("7.2.0")
            .complexity("O(1)")
            .summary(
                "Waits until this client's writes are fsynced to the AOF of this"
                    + " server and of replicas.")
            .arguments(
                Argument.of("numlocal", "integer"),
                Argument.of("numreplicas", "integer"),
                Argument.of("timeout", "integer"))
            .handledBy(this::waitAof));
  }

  private static Command.Builder server(String name, int arity) {
    return named(name).arity(arity).group("server").complexity("O(1)");
  }

  private void psync(Call call) {
    long firstByte = call.longArgument(2);
    if (call.argc() > 3 && call.is(3, FAILOVER) && !hasTakenOver(call.text(1), firstByte - 1)) {
      takeOver(call);
    }
    refuseWithoutStream();
    if (call.argc() > 3 && call.is(3, SEGMENT)) {
      replication.segmentRequests().send(call, ReplicationId.tryParse(call.text(1)), firstByte - 1);
      return;
    }
    replication
        .resyncs()
        .psync(call.client(), call.text(1), firstByte, hasAllData(), call.serverMillis());
  }

  /** A base with a command in doubt might replace the only intact value, which a replica has. */
  private boolean hasAllData() {
    SegmentedLog log = replication.segments();
    return (log == null || log.checks().doubts() == 0)
        && (!role.isReplica() || role.facts().content() == ReplicaFacts.Content.COMPLETE);
  }

  /**
   * Whether this master continues that history from exactly that offset. The former master repeats
   * its PSYNC FAILOVER if the reply was lost, and a refusal would make it a second master.
   */
  private boolean hasTakenOver(String id, long offset) {
    ReplicationId former = ReplicationId.tryParse(id);
    return !role.isReplica()
        && former != null
        && offset >= 0
        && replication.history().validUpTo(former) == offset;
  }

  /**
   * Handles PSYNC FAILOVER, which a master sends to its replica to swap roles. Promotes this server
   * to master.
   */
  private void takeOver(Call call) {
    if (!role.isReplica()) {
      throw new CommandError("ERR PSYNC FAILOVER can't be sent to a master.");
    }
    if (!call.text(1).equalsIgnoreCase(replication.history().id().toString())) {
      throw new CommandError("ERR PSYNC FAILOVER replid must match my replid.");
    }
    if (shutdown.isInProgress()) {
      throw new CommandError(
          "ERR PSYNC FAILOVER can't be sent to a replica that is shutting down.");
    }
    String reason = role.writeObstacle();
    if (reason != null) {
      throw new CommandError(
          "ERR PSYNC FAILOVER can't be sent to a replica that cannot accept writes: " + reason);
    }
    // The master may have chosen this replica by itself, and would lose that data in its full sync.
    if (role.isHidden()) {
      throw new CommandError(
          "ERR PSYNC FAILOVER can't be sent to a replica that has not applied all writes.");
    }
    if (role.facts().content() == ReplicaFacts.Content.SKIPPED_DATA) {
      throw new CommandError(
          "ERR PSYNC FAILOVER can't be sent to a replica that has skipped unsupported types or its"
              + " full sync. To accept the loss of that data, stop the writers and run REPLICAOF NO ONE on it.");
    }
    role.promote();
    standby.promoted();
  }

  /** Rejects a sync during a failover or while the link to this server's own master is down. */
  private void refuseWithoutStream() {
    if (failover.isInProgress()) {
      throw new CommandError("NOMASTERLINK Can't SYNC while failing over");
    }
    LinkStatus link = role.link();
    if (link != null && !link.isConnected()) {
      throw new CommandError("NOMASTERLINK Can't SYNC while not connected with my master");
    }
  }

  private void sync(Call call) {
    refuseWithoutStream();
    replication.resyncs().sync(call.client(), call.serverMillis());
  }

  private void replconf(Call call) {
    if (call.argc() % 2 == 0) {
      throw CommandError.SYNTAX;
    }
    if (call.argc() > 1 && call.is(1, GETACK)) {
      // Only a replica answers GETACK; this call does nothing on a master or during AOF replay.
      // Replay encounters GETACKs because WAIT appends them to the replication stream.
      role.acknowledge();
      return;
    }
    if (call.argc() == 3 && call.is(1, POSITION)) {
      call.reply().simple(position.apply(call.longArgument(2)).text() + " " + ReplicaList.OPTION);
    } else if (call.argc() == 3 && call.is(1, OTHER_REPLICAS)) {
      otherReplicas.run(call);
    } else if (call.argc() == 3 && call.is(1, SEGMENT_BEFORE)) {
      replication.segmentRequests().describe(call, call.longArgument(2));
    } else if (call.argc() == 5 && call.is(1, BASE_FIRST) && call.is(3, BASE_FOR)) {
      BaseFirstTerms terms = BaseFirstTerms.tryParse(call.request().text(2, 128));
      long bytes =
          terms == null || !hasAllData()
              ? -1
              : replication.resyncs().datasetBytesIfBaseFirst(terms, call.longArgument(4));
      call.reply().simple(bytes < 0 ? BaseFirstTerms.DECLINED.substring(1) : Long.toString(bytes));
    } else {
      configureLink(call);
    }
  }

  private void acknowledged(Replica replica, Call call, int at) {
    replica.queuedMillis(ackOption(call, at, QUEUED, 0));
    replica.writable(ackOption(call, at, WRITABLE, 1) != 0);
    replica.gapStart(ackOption(call, at, GAP, BaseFirstTerms.NO_GAP));
    replication.acknowledged(
        replica, call.longArgument(at + 1), ackOption(call, at, FACK, -1), call.serverMillis());
  }

  private static long ackOption(Call call, int at, byte[] name, long otherwise) {
    for (int i = at + 2; i < call.argc(); i += 2) {
      if (call.is(i, name)) {
        return call.longArgument(i + 1);
      }
    }
    return otherwise;
  }

  /** Handles the options of a replica's handshake, and its ACKs. */
  private void configureLink(Call call) {
    Replica replica = replication.replicas().of(call.client());
    for (int i = 1; i < call.argc(); i += 2) {
      if (call.is(i, LISTENING_PORT)) {
        replica.options().listeningPort((int) call.longArgument(i + 1));
      } else if (call.is(i, IP_ADDRESS)) {
        if (call.length(i + 1) > 255) {
          throw new CommandError(
              "ERR REPLCONF ip-address provided by replica instance is too long: "
                  + call.length(i + 1)
                  + " bytes");
        }
        replica.options().announcedAddress(call.text(i + 1));

      } else if (call.is(i, NODE_NAME)) {
        replica.options().nodeName(call.text(i + 1));
      } else if (call.is(i, CONSENSUS)) {
        call.reply().simple(replication.consensus().receive(replica, call.text(i + 1)));
        return;
      } else if (call.is(i, CAPA)) {
        replica.options().addCapability(call.request().text(i + 1, 32));
      } else if (call.is(i, SYNC_LESS)) {
        replica
            .options()
            .request(ReplicaOptions.Request.STREAM_ONLY, call.longArgument(i + 1) != 0);
      } else if (call.is(i, RESUME_BASE)) {
        replica.options().partialBase(parsePartialBase(call.request().text(i + 1, 128)));
      } else if (call.is(i, BASE_FIRST)) {
        replica.options().baseFirst(BaseFirstTerms.tryParse(call.request().text(i + 1, 128)));
      } else if (call.is(i, BASE_ONLY)) {
        replica.options().wantsOnlyBase(call.longArgument(i + 1) != 0);
      } else if (call.is(i, GAP)) {
        replica.gapStart(call.longArgument(i + 1));
      } else if (call.is(i, RDB_CHANNEL)) {
        replica
            .options()
            .request(ReplicaOptions.Request.DATASET_FOR_ANOTHER, call.longArgument(i + 1) != 0);
      } else if (call.is(i, MAIN_CLIENT_ID)) {
        replication.pairByMainId(replica, call.longArgument(i + 1));
      } else if (call.is(i, SET_RDB_CLIENT_ID)) {
        replication.pairByChannelId(replica, call.longArgument(i + 1));
      } else if (call.is(i, RDB_ONLY)) {
        replica
            .options()
            .request(ReplicaOptions.Request.DATASET_ONLY, call.longArgument(i + 1) != 0);
      } else if (call.is(i, ACK)) {
        // Send no reply to an ACK: a streaming replica does not read replies.
        acknowledged(replica, call, i);
        return;
      } else if (call.is(i, RDB_FILTER_ONLY)) {
        replica.options().wantedPart(wantedPart(call.text(i + 1)));
      } else if (call.is(i, VERSION)) {
        replica.options().valkeyVersion(call.request().text(i + 1, 32));
      } else {
        throw new CommandError(ErrorTexts.UNKNOWN_REPLCONF_OPTION + ": " + call.text(i));
      }
    }
    call.reply().ok();
  }

  private static BasePart parsePartialBase(String text) {
    BasePart part = BasePart.tryParse(text);
    if (part == null) {
      throw new CommandError("ERR REPLCONF resume-base takes id-offset-length-crc32c:position");
    }
    return part;
  }

  /** Parses the space-separated rdb-filter-only list; only {@code functions} is supported. */
  private static ReplicaOptions.Part wantedPart(String words) {
    ReplicaOptions.Part wanted = ReplicaOptions.Part.NOTHING;
    for (String word : words.split(" ", -1)) {
      if (word.equalsIgnoreCase("functions")) {
        wanted = ReplicaOptions.Part.FUNCTIONS;
      } else if (!word.isEmpty()) {
        throw new CommandError("ERR Unsupported rdb-filter-only option: " + word);
      }
    }
    return wanted;
  }

  private void replicaOf(Call call) {
    if (failover.isInProgress()) {
      throw new CommandError("ERR REPLICAOF not allowed while failing over.");
    }
    Role role = this.role;
    if (call.is(1, NO) && call.is(2, ONE)) {
      role.requireEndReached();
      role.promote();
      standby.replyToPromotion(call);
      return;
    }
    long port = call.longArgument(2, INVALID_PORT);
    if (port < 0 || port > 65535) {
      throw INVALID_PORT;
    }
    ReplicaOf master = new ReplicaOf(call.text(1), (int) port);

    if (role.isReplica() && role.master().equals(master)) {
      call.reply().simple("OK Already connected to specified master");
      return;
    }
    standby.beforeDemotion(call);
    call.reply().ok();
    role.follow(master);
  }

  private void role(Call call) {
    ReplyWriter reply = call.reply();
    LinkStatus link = role.link();
    if (link != null) {
      reply.array(5);
      reply.bulk("slave");
      reply.bulk(role.master().host());
      reply.integer(role.master().port());
      reply.bulk(link.stateName());
      reply.integer(link.isConnected() ? replication.offset() : -1);
      return;
    }
    reply.array(3);
    reply.bulk("master");
    reply.integer(replication.offset());
    reply.begin();
    int online = 0;
    for (Replica replica : replication.replicas().attached()) {
      if (replica.state() == Replica.State.ONLINE) {
        online++;
        reply.array(3);
        reply.bulk(replica.address());
        // Lettuce fails on a number that is not a port.
        reply.bulk(Integer.toString(replica.isServer() ? replica.options().listeningPort() : 0));
        reply.bulk(Long.toString(replica.ackOffset()));
      }
    }
    reply.endArray(online);
  }

  private void waitForReplicas(Call call) {
    long wanted = call.longArgument(1);
    long timeout = call.longArgument(2, BAD_TIMEOUT);
    if (role.isReplica()) {
      throw new CommandError(
          "ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if"
              + " a replica is configured to be writable (which is not the default) writes to"
              + " replicas are just local and are not propagated.");
    }
    validateTimeout(call, timeout);
    replication.waits().untilApplied(call, wanted, timeout);
  }

  private void waitAof(Call call) {
    long local = call.longArgument(1);
    if (local < 0 || local > 1) {
      throw new CommandError("ERR value is out of range, value must between 0 and 1");
    }
    long wanted = call.longArgument(2);
    if (wanted < 0) {
      throw new CommandError("ERR value is out of range, must be positive");
    }
    long timeout = call.longArgument(3, BAD_TIMEOUT);
    validateTimeout(call, timeout);
    if (role.isReplica()) {
      throw new CommandError(
          "ERR WAITAOF cannot be used with replica instances. Please also note that writes to"
              + " replicas are just local and are not propagated.");
    }
    replication.waits().untilDurable(call, local == 1, wanted, timeout);
  }

  private static void validateTimeout(Call call, long timeout) {
    if (timeout < 0) {
      throw new CommandError("ERR timeout is negative");
    }
    if (call.nowMillis() + timeout < 0 && !call.repliesAsRedis70()) {
      throw new CommandError("ERR timeout is out of range");
    }
  }
}
