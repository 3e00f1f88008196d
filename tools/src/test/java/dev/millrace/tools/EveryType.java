package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Peer;
import java.util.stream.IntStream;

/** Test data with a value of each type. Those that can be read in parts need several. */
public final class EveryType {
  private static final int ELEMENTS = 600;

  private EveryType() {}

  /** Sends commands that are separated by semicolons, none of which may fail. */
  public static void send(Peer server, String commands) {
    String[] all = commands.split(";");
    for (String command : all) {
      server.client().send((Object[]) command.strip().split(" "));
    }
    for (String command : all) {
      assertThat(server.client().readWire()).as(command).doesNotStartWith("-");
    }
  }

  /** Sends the commands for each number below {@code count}, which replaces {@code #}. */
  public static void repeat(Peer server, int count, String commands) {
    send(
        server,
        String.join(
            ";", IntStream.range(0, count).mapToObj(i -> commands.replace("#", "" + i)).toList()));
  }

  /** Writes the types of Redis 7.0. */
  public static void writeCore(Peer server) {
    repeat(
        server,
        ELEMENTS,
        "RPUSH list #; SADD set m#; ZADD zset #.1 m#; HSET hash f# #; XADD stream 1-# f #; PFADD hll #");
    send(
        server,
        "SETRANGE string 200000 end; SET expiring 1 PXAT 9000000000000; ZADD zset inf top -0 zero;"
            + "XGROUP CREATE stream group 0; XREADGROUP GROUP group reader COUNT 500 STREAMS stream >");
  }

  /** Writes the types of Redis 8.8 and its modules. */
  public static void writeAll(Peer server) {
    writeCore(server);
    send(
        server,
        "HPEXPIREAT hash 9000000000000 FIELDS 1 f7; JSON.SET json $ {\"a\":[1,2.5,{\"b\":\"c\"}]};"
            + "TS.CREATE series LABELS a b; TS.CREATE sums; TS.CREATERULE series sums AGGREGATION sum 100000;"
            + "BF.RESERVE bloom 0.01 1000000; CF.ADD cuckoo a; CMS.INITBYDIM cms 100 3; CMS.INCRBY cms a 1;"
            + "TOPK.RESERVE topk 3; TOPK.ADD topk a; TDIGEST.CREATE tdigest; TDIGEST.ADD tdigest 1 5 9");
    repeat(server, ELEMENTS, "TS.ADD series # #.5");
  }

  /** The server's HOST:PORT. */
  public static String address(Peer server) {
    return "127.0.0.1:" + server.port();
  }

  /** Runs {@code millrace compare}. */
  public static CommandLineRun compare(Peer one, Peer other) {
    return CommandLineRun.of("compare", address(one), address(other));
  }
}
