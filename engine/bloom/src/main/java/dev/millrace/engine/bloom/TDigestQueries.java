package dev.millrace.engine.bloom;

import static dev.millrace.engine.bloom.Family.KEY;
import static dev.millrace.engine.bloom.Family.integer;
import static dev.millrace.engine.bloom.Family.real;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import java.util.Locale;
import java.util.function.LongToDoubleFunction;

/** The TDIGEST commands that estimate quantiles and ranks. Owned by: executor thread. */
final class TDigestQueries implements CommandGroup {
  private static final int RANK_IF_EMPTY = -2;
  private static final int RANK_BEFORE_ALL = -1;

  private static final CommandError BAD_QUANTILE =
      new CommandError("ERR T-Digest: error parsing quantile");
  private static final CommandError QUANTILE_RANGE =
      new CommandError("ERR T-Digest: quantile should be in [0,1]");
  private static final CommandError BAD_CDF = new CommandError("ERR T-Digest: error parsing cdf");
  private static final CommandError BAD_VALUE =
      new CommandError("ERR T-Digest: error parsing value");
  private static final CommandError BAD_RANK = new CommandError("ERR T-Digest: error parsing rank");
  private static final CommandError NEGATIVE_RANK =
      new CommandError("ERR T-Digest: rank needs to be non negative");
  private static final CommandError BAD_LOW_CUT =
      new CommandError("ERR T-Digest: error parsing low_cut_percentile");
  private static final CommandError BAD_HIGH_CUT =
      new CommandError("ERR T-Digest: error parsing high_cut_percentile");
  private static final CommandError CUT_RANGE =
      new CommandError(
          "ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]");
  private static final CommandError CUT_ORDER =
      new CommandError("ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile");

  /** The commands that give one estimate for each argument. */
  private enum Query {
    QUANTILE,
    CDF,
    RANK,
    REVRANK,
    BYRANK,
    BYREVRANK
  }

  private final TDigestType digests;
  private final Family family;
  private final Parser parser = new Parser();

  TDigestQueries(TDigestType digests, Family family) {
    this.digests = digests;
    this.family = family;
  }

  @Override
  public void declare(CommandTable table) {
    declare(table, Query.QUANTILE, real("quantile"), "Estimates the values at quantiles.");
    declare(
        table, Query.CDF, real("value"), "Estimates the fractions of observations below values.");
    declare(
        table, Query.RANK, real("value"), "Estimates the numbers of observations below values.");
    declare(
        table, Query.REVRANK, real("value"), "Estimates the numbers of observations above values.");
    declare(table, Query.BYRANK, integer("rank"), "Estimates the values at ranks from the lowest.");
    declare(
        table, Query.BYREVRANK, integer("rank"), "Estimates the values at ranks from the highest.");
    table.addLater(
        family
            .read("min", 2, "Returns the lowest observation.", extreme(TDigestType::min))
            .categories("fast")
            .arguments(KEY));
    table.addLater(
        family
            .read("max", 2, "Returns the highest observation.", extreme(TDigestType::max))
            .categories("fast")
            .arguments(KEY));
    table.addLater(
        family
            .read("trimmed_mean", 4, "Estimates the mean between two quantiles.", this::trimmedMean)
            .arguments(KEY, real("low"), real("high")));
  }

  private void declare(CommandTable table, Query query, Argument argument, String summary) {
    table.addLater(
        family
            .read(query.name().toLowerCase(Locale.ROOT), -3, summary, call -> answer(call, query))
            .categories("fast")
            .arguments(KEY, argument.multiple()));
  }

  private CommandHandler extreme(LongToDoubleFunction value) {
    return call -> {
      long head = family.head(call, 1);
      call.reply()
          .doubleValue(TDigestType.count(head) == 0 ? Double.NaN : value.applyAsDouble(head));
    };
  }

  private void answer(Call call, Query query) {
    long head = family.head(call, 1);
    for (int i = 2; i < call.argc(); i++) {
      double _ = argument(call, i, query);
    }
    Centroids centroids = TDigestType.count(head) == 0 ? null : digests.compressedCopy(head);
    call.reply().array(call.argc() - 2L);
    for (int i = 2; i < call.argc(); i++) {
      double estimate =
          centroids == null
              ? Double.NaN
              : estimate(head, centroids, query, argument(call, i, query));
      if (query == Query.RANK || query == Query.REVRANK) {
        call.reply().integer(centroids == null ? RANK_IF_EMPTY : (long) estimate);
      } else {
        call.reply().doubleValue(estimate);
      }
    }
  }

  private double argument(Call call, int index, Query query) {
    return switch (query) {
      case QUANTILE -> quantile(parser.real(call, index, BAD_QUANTILE), QUANTILE_RANGE);
      case CDF -> parser.real(call, index, BAD_CDF);
      case RANK, REVRANK -> parser.real(call, index, BAD_VALUE);
      case BYRANK, BYREVRANK ->
          (double)
              Parser.within(call.longArgument(index, BAD_RANK), 0, Long.MAX_VALUE, NEGATIVE_RANK);
    };
  }

  private static double quantile(double value, CommandError otherwise) {
    if (value < 0 || value > 1) {
      throw otherwise;
    }
    return value;
  }

  private static double estimate(long head, Centroids centroids, Query query, double argument) {
    double total = TDigestType.weight(head);
    return switch (query) {
      case QUANTILE -> centroids.valueAt(argument * total);
      case CDF -> centroids.cdf(argument);
      case RANK ->
          argument < TDigestType.min(head)
              ? RANK_BEFORE_ALL
              : Math.ceil(centroids.cdf(argument) * total - 0.5);
      case REVRANK ->
          argument > TDigestType.max(head)
              ? RANK_BEFORE_ALL
              : total - Math.floor(centroids.cdf(argument) * total + 0.5);
      case BYRANK -> argument < total ? centroids.valueAt(argument) : Double.POSITIVE_INFINITY;
      case BYREVRANK ->
          argument < total ? centroids.valueAt(total - 1 - argument) : Double.NEGATIVE_INFINITY;
    };
  }

  private void trimmedMean(Call call) {
    long head = family.head(call, 1);
    double low = parser.real(call, 2, BAD_LOW_CUT);
    double high = parser.real(call, 3, BAD_HIGH_CUT);
    if (quantile(low, CUT_RANGE) >= quantile(high, CUT_RANGE)) {
      throw CUT_ORDER;
    }
    call.reply()
        .doubleValue(
            TDigestType.count(head) == 0
                ? Double.NaN
                : digests.compressedCopy(head).meanBetween(low, high));
  }
}
