package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;

/** The answer to SENTINEL HELP. */
final class Help {
  private static final String TEXT =
      """
      SENTINEL <subcommand> [<arg> [value] [opt] ...]. Subcommands are:
      CANDIDATES <master-name>
          Each replica of a master, whether it could be promoted, and why not.
      CKQUORUM <master-name>
          Tells whether enough Sentinels are reachable for both the quorum and a majority.
      CONFIG SET <param> <value>
          Changes a setting of this Sentinel that applies to all masters.
      CONFIG GET <param>
          Reads such settings.
      DEBUG [<param> <value> ...]
          Changes internal periods and timeouts, in milliseconds. Without arguments, lists them.
      GET-MASTER-ADDR-BY-NAME <master-name>
          The host and port to which clients should write.
      FAILOVER <master-name> [COORDINATED | TO <host> <port>]
          Promotes a replica now, without an election. With an option, only if no write is
          lost. TO names the replica, and replies once it is the master.
      FLUSHCONFIG
          Saves this Sentinel's state in its configuration file.
      INFO-CACHE <master-name>
          The latest INFO reply of each server, with its age.
      IS-MASTER-DOWN-BY-ADDR <ip> <port> <current-epoch> <runid>
          Sent by other Sentinels: asks whether that master seems down. A run ID other
          than * also asks for a vote.
      MASTER <master-name>
          What this Sentinel knows about one master.
      MASTERS
          The same for every master.
      MONITOR <name> <ip> <port> <quorum>
          Adds a master. It counts as down once <quorum> Sentinels agree.
      MYID
          This Sentinel's run ID.
      PENDING-SCRIPTS
          The notification and reconfiguration scripts that are running or queued.
      REMOVE <master-name>
          Stops watching a master, and forgets it.
      REPLICAS <master-name>
          What this Sentinel knows about each replica of a master.
      RESET <pattern>
          Forgets the replicas, Sentinels and failover of each matching master.
      SENTINELS <master-name>
          The other Sentinels that watch a master.
      SET <master-name> <option> <value> [<option> <value> ...]
          Changes the settings of one master, on this Sentinel only.
      SIMULATE-FAILURE [CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]
          For tests: makes this Sentinel exit at that step of its next failover.
      EVENTS
          The last events, newest first.
      HELP
          Lists the subcommands.
      """;

  private Help() {}

  static Reply answer() {
    List<Reply> lines = TEXT.lines().<Reply>map(Reply.Status::new).toList();
    return new Reply.Items(lines);
  }
}
