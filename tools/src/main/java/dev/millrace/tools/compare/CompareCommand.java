package dev.millrace.tools.compare;

import dev.millrace.engine.client.Reply;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.SlotRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.SocketTimeoutException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code millrace compare}: checks that two servers hold the same data. For two Millrace servers
 * with the same replication history, it picks an upcoming replication offset, and each computes a
 * digest when it reaches that offset. Any others get a {@link KeyComparison}.
 */
@Command(
    name = "compare",
    description =
        "Check that two servers or clusters hold the same data, and name keys that differ. Both keep serving meanwhile, and either may be Redis or Valkey.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:equal, apart from any documented differences",
      "1:different, or the comparison failed",
      "2:invalid arguments",
      "3:no difference found, but some keys were not compared"
    },
    mixinStandardHelpOptions = true)
public final class CompareCommand implements Callable<Integer> {
  static final int DIFFERENT = 1;
  static final int INCOMPLETE = 3;

  private static final int ATTEMPTS = 20;
  private static final long FIRST_LEAD_BYTES = 4096;
  private static final int LEAD_GROWTH = 4;
  private static final long LEAD_BYTES_MAX = 1L << 30;
  private static final long PAUSE_MILLIS = 500;

  private final PrintWriter out;

  @Parameters(index = "0", paramLabel = "HOST:PORT", description = "The first server.")
  private String one = "";

  @Parameters(index = "1", paramLabel = "HOST:PORT", description = "The second server.")
  private String other = "";

  @Option(
      names = "--scan",
      description =
          "Compare by SCAN and reads, and name every key that differs. This is the default, except for two Millrace servers that replicate.")
  private boolean byScan;

  @Option(
      names = "--digest",
      description =
          "Compare digests at one replication offset. A stock server must allow DEBUG DIGEST, which blocks it, and writes must be paused.")
  private boolean byDigest;

  @Spec private @Nullable CommandSpec spec;
  @Mixin private final Login login = new Login();

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description = "Timeout for each reply (default: ${DEFAULT-VALUE}).")
  private int timeoutSeconds = 300;

  /** Creates the command, which prints to {@code out}. */
  public CompareCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (byScan && byDigest) {
      throw new ParameterException(
          Objects.requireNonNull(spec).commandLine(), "specify either --scan or --digest");
    }
    try (RespConnection first = login.connect(one, timeoutSeconds);
        RespConnection second = login.connect(other, timeoutSeconds)) {
      boolean hasStock = StockComparison.isStock(first) || StockComparison.isStock(second);
      boolean replicate = SharedStream.exists(first, second);
      if (byScan || (!byDigest && (hasStock || !replicate) && mayScan(first) && mayScan(second))) {
        return compareKeys(first, second, hasStock, replicate);
      }
      if (hasStock) {
        return compareWithStock(new StockComparison(first, second).compare());
      }
      Pair all = fetchDigests(first, second, "PARTS");
      // Compare the per-partition digests too. They cover expiry times and consumer groups, which
      // the overall digest omits.
      if (all.one.digest().equals(all.other.digest())
          && all.one.parts().equals(all.other.parts())) {
        out.printf(
            "equal at offset %d: %d keys, digest %s%n",
            all.one.offset(), all.one.keyCount(), all.one.digest());
        return CommandLine.ExitCode.OK;
      }
      out.printf(
          "different at offset %d: %d keys on the first server, %d on the second%n",
          all.one.offset(), all.one.keyCount(), all.other.keyCount());
      Long part = firstDifference(all.one.parts(), all.other.parts());
      Pair some = fetchDigests(first, second, "KEYS", String.valueOf(part));
      DatasetDigest.Key key = firstDifference(some.one.keys(), some.other.keys());
      if (key == null) {
        out.printf("the keys of part %d became equal by offset %d%n", part, some.one.offset());
      } else {
        out.printf(
            "at offset %d the first differing key in part %d is %s: %s on the first server,"
                + " %s on the second%n",
            some.one.offset(), part, key, digestOf(some.one, key), digestOf(some.other, key));
      }
      return DIFFERENT;
    }
  }

  /** A user that may only ask for digests still gets those compared. */
  private static boolean mayScan(RespConnection server) throws IOException {
    return !(server.request("SCAN", "0", "COUNT", "1") instanceof Reply.Failure error
        && error.text().matches("(NOPERM|ERR unknown command).*"));
  }

  /** A node stands for its whole cluster, unless the two servers replicate. */
  private int compareKeys(
      RespConnection first, RespConnection second, boolean hasStock, boolean replicate)
      throws IOException, InterruptedException {
    List<SlotRange> some = slotsOf(first, Address.parse(one), replicate);
    List<SlotRange> others = slotsOf(second, Address.parse(other), replicate);
    if (!replicate && !Collections.disjoint(some, others)) {
      throw new IOException(
          "both servers belong to one cluster, but do not replicate the same shard");
    }
    try (Side left = new Side();
        Side right = new Side()) {
      left.connect(some, login, timeoutSeconds);
      right.connect(others, login, timeoutSeconds);
      // Use the connections that scan, because a server's `timeout` may close the idle ones.
      KeyComparison.CatchUp catchUp =
          replicate
              ? new SharedStream(
                      left.nodes().getFirst().connection,
                      right.nodes().getFirst().connection,
                      timeoutSeconds)
                  ::catchUp
              : () -> {};
      return new KeyComparison(left, right, catchUp, hasStock, new KeyReport(out)).run();
    }
  }

  private static List<SlotRange> slotsOf(RespConnection server, Address address, boolean alone)
      throws IOException {
    return alone ? List.of(SlotRange.whole(address)) : SlotRange.allOf(server, address);
  }

  private int compareWithStock(StockComparison.Result found) {
    boolean equal = found.one().equals(found.other());
    if (equal) {
      out.printf("equal at offset %d: DEBUG DIGEST %s%n", found.offset(), found.one());
    } else {
      out.printf(
          "different at offset %d: DEBUG DIGEST %s on the first server, %s on the second."
              + " Finding the keys that differ requires --scan%n",
          found.offset(), found.one(), found.other());
    }
    return equal ? CommandLine.ExitCode.OK : DIFFERENT;
  }

  private static String digestOf(DatasetDigest of, DatasetDigest.Key key) {
    return of.keys().getOrDefault(key, "missing");
  }

  private static <K> @Nullable K firstDifference(Map<K, String> some, Map<K, String> others) {
    TreeSet<K> all = new TreeSet<>(some.keySet());
    all.addAll(others.keySet());
    for (K each : all) {
      if (!Objects.equals(some.get(each), others.get(each))) {
        return each;
      }
    }
    return null;
  }

  private record Pair(DatasetDigest one, DatasetDigest other) {}

  /**
   * Requests the digests of both servers at the same offset. Under write load, that offset must be
   * slightly ahead of both servers. If a server has already passed the offset, the next attempt
   * aims further ahead.
   */
  private static Pair fetchDigests(RespConnection one, RespConnection other, String... detail)
      throws IOException, InterruptedException {
    long lead = 0;
    IOException last =
        new IOException("could not get a digest from both servers at the same offset");
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      long offset = Math.max(offset(one), offset(other)) + lead;
      send(one, offset, detail);
      send(other, offset, detail);
      DatasetDigest first = null;
      DatasetDigest second = null;
      try {
        first = DatasetDigest.of(one.value());
      } catch (IOException e) {
        last = requireRetryable(e, offset);
      }
      try {
        second = DatasetDigest.of(other.value());
      } catch (IOException e) {
        last = requireRetryable(e, offset);
      }
      if (first != null && second != null && first.offset() == second.offset()) {
        return new Pair(first, second);
      }
      lead = Math.clamp(lead * LEAD_GROWTH, FIRST_LEAD_BYTES, LEAD_BYTES_MAX);
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    throw last;
  }

  /** Rethrows a failure that a retry cannot fix. Returns any other failure. */
  private static IOException requireRetryable(IOException failure, long offset) throws IOException {
    if (failure instanceof SocketTimeoutException) {
      throw new IOException(
          "timed out: the servers have not reached offset " + offset + ", or are overloaded",
          failure);
    }
    String message = String.valueOf(failure.getMessage());
    if (message.contains(" has passed") || message.contains("ERR no digest")) {
      return failure;
    }
    throw failure;
  }

  private static long offset(RespConnection server) throws IOException {
    return server.info("replication").number("master_repl_offset");
  }

  private static void send(RespConnection to, long offset, String... detail) throws IOException {
    String[] command = new String[4 + detail.length];
    command[0] = "MILLRACE";
    command[1] = "DIGEST";
    command[2] = "AT";
    command[3] = Long.toString(offset);
    System.arraycopy(detail, 0, command, 4, detail.length);
    to.send(command);
  }
}
