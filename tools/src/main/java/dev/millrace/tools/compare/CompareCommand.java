package dev.millrace.tools.compare;

import dev.millrace.engine.client.Reply;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.Session;
import dev.millrace.tools.resp.SlotRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.Callable;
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
        "Check that two servers or clusters hold the same data, and name keys that differ. Both"
            + " keep serving meanwhile, and either may be Redis or Valkey.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:equal, apart from any documented differences",
      "1:different, or the comparison failed",
      "2:invalid arguments",
      "3:no difference found, but some keys were not compared, or expire later than on a Redis"
          + " before 7.0"
    },
    mixinStandardHelpOptions = true)
public final class CompareCommand implements Callable<Integer> {
  static final int DIFFERENT = 1;
  static final int INCOMPLETE = 3;

  private final PrintWriter out;

  @Parameters(index = "0", paramLabel = "HOST:PORT", description = "The first server.")
  private String one = "";

  @Parameters(index = "1", paramLabel = "HOST:PORT", description = "The second server.")
  private String other = "";

  @Option(
      names = "--scan",
      description =
          "Compare by SCAN and reads, and name every key that differs. This is the default, except"
              + " for two Millrace servers that replicate.")
  private boolean byScan;

  @Option(
      names = "--digest",
      description =
          "Compare digests at one replication offset. A stock server must allow DEBUG DIGEST, which"
              + " blocks it, and writes must be paused.")
  private boolean byDigest;

  @Spec private @Nullable CommandSpec spec;
  @Mixin private final Login login = new Login();

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description =
          "Timeout for each reply, and for a rewrite or save to end (default: ${DEFAULT-VALUE}).")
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
    Login firstLogin = login.forOneOfTwo(one, other);
    Login secondLogin = login.forOneOfTwo(other, one);
    try (Session first = new Session(firstLogin, Address.parse(one), timeoutSeconds);
        Session second = new Session(secondLogin, Address.parse(other), timeoutSeconds)) {
      if (first.isSameServer(second)) {
        throw new IOException(
            "%s and %s are the same server (they have one run_id), so nothing was compared"
                .formatted(first.address(), second.address()));
      }
      boolean hasStock =
          StockComparison.isStock(first.connection())
              || StockComparison.isStock(second.connection());
      boolean replicate = SharedStream.exists(first, second);
      if (byScan || (!byDigest && (hasStock || !replicate) && mayScan(first) && mayScan(second))) {
        return compareKeys(first, second, hasStock, replicate);
      }
      String coverage = Coverage.ofNodes(first, second);
      LibraryComparison libraries =
          new LibraryComparison(List.of(first), List.of(second), catchUp(first, second, replicate));
      if (!hasStock) {
        return compareDigests(new DigestFetch(first, second, timeoutSeconds), libraries, coverage);
      }
      StockComparison.Result found = new StockComparison(first, second).compare();
      if (found.isConclusive()) {
        return compareWithStock(found, libraries.run(out), coverage);
      }
      String why = "the digests differ, but these servers compute DEBUG DIGEST in different ways";
      if (!mayScan(first) || !mayScan(second)) {
        throw new IOException(why + ", and SCAN is refused, so nothing was compared");
      }
      out.println(why + "; comparing keys instead");
      return compareKeys(first, second, true, replicate);
    }
  }

  private int compareDigests(DigestFetch digests, LibraryComparison functions, String coverage)
      throws IOException, InterruptedException {
    DigestFetch.Pair all = digests.fetch("PARTS");
    DatasetDigest first = all.one();
    DatasetDigest second = all.other();
    Verdict libraries = functions.run(out);
    // Compare the per-partition digests too. They cover expiry times and consumer groups, which
    // the overall digest omits.
    if (first.digest().equals(second.digest()) && first.parts().equals(second.parts())) {
      return concludeEqualKeys(
          "at offset %d: %d keys, digest %s"
              .formatted(first.offset(), first.keyCount(), first.digest()),
          libraries,
          coverage);
    }
    out.printf(
        "different at offset %d: %d keys on the first server, %d on the second%s%n",
        first.offset(), first.keyCount(), second.keyCount(), coverage);
    Long part = firstDifference(first.parts(), second.parts());
    DigestFetch.Pair some = digests.fetch("KEYS", String.valueOf(part));
    DatasetDigest.Key key = firstDifference(some.one().keys(), some.other().keys());
    if (key == null) {
      out.printf("the keys of part %d became equal by offset %d%n", part, some.one().offset());
    } else {
      out.printf(
          "at offset %d the first differing key in part %d is %s: %s on the first server,"
              + " %s on the second%n",
          some.one().offset(), part, key, digestOf(some.one(), key), digestOf(some.other(), key));
    }
    return DIFFERENT;
  }

  /** A user that may only ask for digests still gets those compared. */
  private static boolean mayScan(Session server) throws IOException {
    return !(server.connection().request("SCAN", "0", "COUNT", "1") instanceof Reply.Failure error
        && error.text().matches("(NOPERM|ERR unknown command).*"));
  }

  /** A node stands for its whole cluster, unless the two servers replicate. */
  private int compareKeys(Session first, Session second, boolean hasStock, boolean replicate)
      throws IOException, InterruptedException {
    try (Side left = new Side();
        Side right = new Side()) {
      left.connect(slotsOf(first, replicate), first.login(), timeoutSeconds);
      right.connect(slotsOf(second, replicate), second.login(), timeoutSeconds);
      if (left.overlaps(right)) {
        throw new IOException(
            "both servers belong to one cluster, but do not replicate the same shard");
      }
      announceCluster(first, left);
      announceCluster(second, right);
      KeyComparison.CatchUp catchUp = catchUp(first, second, replicate);
      Verdict libraries =
          new LibraryComparison(left.sessions(), right.sessions(), catchUp).run(out);
      KeyReport report =
          new KeyReport(out, libraries, replicate ? Coverage.ofNodes(first, second) : "");
      return new KeyComparison(left, right, catchUp, hasStock, report).run();
    }
  }

  private static List<SlotRange> slotsOf(Session server, boolean alone) throws IOException {
    return alone
        ? List.of(SlotRange.whole(server.address()))
        : SlotRange.allOf(server.connection(), server.address());
  }

  private void announceCluster(Session server, Side side) {
    if (side.nodes().size() > 1) {
      out.printf(
          "this covers all %d shards of the cluster of %s%n",
          side.nodes().size(), server.address());
    }
  }

  private int compareWithStock(StockComparison.Result found, Verdict libraries, String coverage) {
    if (found.one().equals(found.other())) {
      return concludeEqualKeys(
          "at offset %d: DEBUG DIGEST %s".formatted(found.offset(), found.one()),
          libraries,
          coverage);
    }
    out.printf(
        "different at offset %d: DEBUG DIGEST %s on the first server, %s on the second%s."
            + " Finding the keys that differ requires --scan%n",
        found.offset(), found.one(), found.other(), coverage);
    return DIFFERENT;
  }

  private int concludeEqualKeys(String digest, Verdict libraries, String coverage) {
    String rest = " " + digest + LibraryComparison.summary(libraries) + coverage;
    return switch (libraries) {
      case DIFFERENT -> conclude("different" + rest, DIFFERENT);
      case NOT_COMPARED -> conclude("incomplete" + rest, INCOMPLETE);
      default -> conclude("equal" + rest, CommandLine.ExitCode.OK);
    };
  }

  private int conclude(String line, int exitCode) {
    out.println(line);
    return exitCode;
  }

  private KeyComparison.CatchUp catchUp(Session first, Session second, boolean replicate) {
    return replicate ? new SharedStream(first, second, timeoutSeconds)::catchUp : () -> {};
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
}
