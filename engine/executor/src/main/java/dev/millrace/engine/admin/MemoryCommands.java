package dev.millrace.engine.admin;

import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.admin.info.MemoryPeak;
import dev.millrace.engine.admin.info.MemoryStatus;
import dev.millrace.engine.admin.latency.MonitorDeclarations;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;

/**
 * The MEMORY command.
 *
 * <p>Owned by: executor thread.
 */
public final class MemoryCommands implements CommandGroup {
  private static final byte[] SAMPLES = "samples".getBytes(StandardCharsets.US_ASCII);
  private static final double HIGH_FRAGMENTATION = 1.4;
  private static final long SMALL_BYTES = 5 * 1024 * 1024;

  private final MemoryStatus memory;
  private final MemoryPeak peak;

  public MemoryCommands(MemoryStatus memory, MemoryPeak peak) {
    this.memory = memory;
    this.peak = peak;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        MonitorDeclarations.memory()
            .subcommand(MonitorDeclarations.memoryPurge().handledBy(this::purge))
            .subcommand(
                MonitorDeclarations.memoryHelp()
                    .handledBy(
                        HelpText.of(
                            "MEMORY",
                            "DOCTOR",
                            "    A human-readable memory report.",
                            "MALLOC-STATS",
                            "    Allocator statistics.",
                            "PURGE",
                            "    Returns free memory to the operating system.",
                            "STATS",
                            "    A breakdown of memory usage.",
                            "USAGE <key> [SAMPLES <count>]",
                            "    The memory used by a key, in bytes. For a large collection,"
                                + " only that many",
                            "    elements are sampled.")))
            .subcommand(MonitorDeclarations.memoryMallocStats().handledBy(this::mallocStats))
            .subcommand(MonitorDeclarations.memoryDoctor().handledBy(this::doctor))
            .subcommand(MonitorDeclarations.memoryStats().handledBy(this::stats))
            .subcommand(MonitorDeclarations.memoryUsage().handledBy(MemoryCommands::usage)));
  }

  private static void usage(Call call) {
    for (int i = 3; i < call.argc(); i += 2) {
      if (!call.is(i, SAMPLES) || i + 1 == call.argc()) {
        throw CommandError.SYNTAX;
      }
      if (call.longArgument(i + 1) < 0) {
        throw CommandError.SYNTAX;
      }
    }
    long entry = call.database().inspect(call.address(2), call.length(2), call.keyHash(2));
    if (entry == 0) {
      call.reply().nullBulk();
    } else {
      call.reply().integer(call.keyspace().inspection().memoryUsage(entry));
    }
  }

  private void purge(Call call) {
    memory.purge();
    call.reply().ok();
  }

  private void stats(Call call) {
    ReplyWriter reply = call.reply();
    long total = peak.usedBytes();
    long keys = call.keyspace().size();
    long tables = call.keyspace().tableBytes();
    long overhead = total - memory.datasetBytes() + tables;
    long dataset = Math.max(0, total - overhead);
    long allocated = memory.allocatedBytes();
    long reserved = memory.reservedBytes();
    long resident = memory.residentBytes();
    reply.map(27 + databasesInUse(call.keyspace()));
    integer(reply, "peak.allocated", peak.peakBytes());
    integer(reply, "total.allocated", total);
    integer(reply, "startup.allocated", memory.streamBytes());
    integer(reply, "replication.backlog", memory.streamBytes());
    integer(reply, "clients.slaves", memory.replicaBytes());
    integer(reply, "clients.normal", memory.clientBytes());
    integer(reply, "cluster.links", 0);
    integer(reply, "aof.buffer", 0);
    integer(reply, "lua.caches", memory.scripts().scriptBytes());
    integer(reply, "functions.caches", memory.scripts().functionBytes());
    databases(reply, call.keyspace());
    integer(reply, "overhead.total", overhead);
    integer(reply, "keys.count", keys);
    integer(reply, "keys.bytes-per-key", keys == 0 ? 0 : memory.datasetBytes() / keys);
    integer(reply, "dataset.bytes", dataset);
    number(reply, "dataset.percentage", percent(dataset, total));
    number(reply, "peak.percentage", percent(total, peak.peakBytes()));
    integer(reply, "allocator.allocated", allocated);
    integer(reply, "allocator.active", reserved);
    integer(reply, "allocator.resident", reserved);
    excess(
        reply,
        "allocator-fragmentation.ratio",
        "allocator-fragmentation.bytes",
        reserved,
        allocated);
    excess(reply, "allocator-rss.ratio", "allocator-rss.bytes", reserved, reserved);
    excess(reply, "rss-overhead.ratio", "rss-overhead.bytes", resident, reserved);
    excess(reply, "fragmentation", "fragmentation.bytes", resident, total);
  }

  private static int databasesInUse(Keyspace keyspace) {
    int used = 0;
    for (int i = 0; i < keyspace.databases(); i++) {
      used += keyspace.database(i).size() > 0 ? 1 : 0;
    }
    return used;
  }

  private static void databases(ReplyWriter reply, Keyspace keyspace) {
    for (int i = 0; i < keyspace.databases(); i++) {
      if (keyspace.database(i).size() > 0) {
        reply.bulk("db." + i);
        reply.map(3);
        integer(reply, "overhead.hashtable.main", keyspace.keyTableBytes(i));
        integer(reply, "overhead.hashtable.expires", keyspace.expiryTableBytes(i));
        integer(reply, "overhead.hashtable.slot-to-keys", 0);
      }
    }
  }

  /** Writes the ratio of {@code whole} to {@code part}, and their difference in bytes. */
  private static void excess(ReplyWriter reply, String ratio, String bytes, long whole, long part) {
    number(reply, ratio, part == 0 ? 1 : (double) whole / part);
    integer(reply, bytes, whole - part);
  }

  private static double percent(long part, long whole) {
    return whole == 0 ? 0 : part * 100.0 / whole;
  }

  private double fragmentation() {
    return memory.datasetBytes() == 0 ? 1 : (double) memory.reservedBytes() / memory.datasetBytes();
  }

  private static void integer(ReplyWriter reply, String name, long value) {
    reply.bulk(name);
    reply.integer(value);
  }

  private static void number(ReplyWriter reply, String name, double value) {
    reply.bulk(name);
    reply.doubleValue(value);
  }

  private void doctor(Call call) {
    String text;
    if (memory.datasetBytes() < SMALL_BYTES) {
      text = "The dataset is too small for a diagnosis.\n";
    } else if (fragmentation() > HIGH_FRAGMENTATION) {
      text =
          "The allocator holds "
              + InfoWriter.human(memory.reservedBytes())
              + " for "
              + InfoWriter.human(memory.datasetBytes())
              + " of data: slabs are partly empty after deletions. Active defragmentation"
              + " compacts them; see activedefrag and the active-defrag-* directives.\n";
    } else {
      text = "No memory problems detected.\n";
    }
    call.reply().verbatim("txt", text.getBytes(StandardCharsets.US_ASCII));
  }

  private void mallocStats(Call call) {
    String text =
        "slab allocator: "
            + memory.datasetBytes()
            + " bytes allocated, "
            + memory.reservedBytes()
            + " bytes mapped\nJava heap: "
            + memory.heapBytes()
            + " bytes used\n";
    call.reply().verbatim("txt", text.getBytes(StandardCharsets.US_ASCII));
  }
}
