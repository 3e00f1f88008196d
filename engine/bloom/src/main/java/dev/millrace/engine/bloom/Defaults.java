package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.value.SourceFact;
import dev.millrace.engine.value.StockSource;
import java.io.IOException;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the parameters that a command leaves out when it creates a filter. A client's command
 * takes them from the directives.
 *
 * <p>A stock server propagates commands as they came, so its stream is read with its own defaults,
 * which the base records ({@link #FACTS}). Millrace propagates every parameter, except that
 * releases up to 0.3.0 had only the standard values.
 *
 * <p>Owned by: executor thread.
 */
final class Defaults {
  /** A parameter that the command did not give. */
  static final int UNSET = -1;

  static final List<SourceFact> FACTS = List.of(Fact.values());

  private static final String ERROR_RATE = "bf-error-rate";
  private static final double STANDARD_RATE = 0.01;
  private static final double RATE_MAX = 0.25;
  private static final long FIRST_VERSION_WITH_RATE_MAX = 80000;
  private static final long FIRST_VERSION_WITHOUT_SATURATION = 81100;

  /** The integer directives. A base records their values in this order. */
  enum Setting {
    BF_INITIAL_SIZE(100, 1, 1 << 30),
    BF_EXPANSION_FACTOR(2, 0, 32_768),
    CF_INITIAL_SIZE(1024, 4, 1 << 30),
    CF_BUCKET_SIZE(2, 1, CuckooType.BUCKET_SIZE_MAX),
    CF_MAX_ITERATIONS(20, 1, CuckooType.ITERATIONS_MAX),
    CF_EXPANSION_FACTOR(1, 0, CuckooType.EXPANSION_MAX),
    /** Limits only clients, and so is not recorded. */
    CF_MAX_EXPANSIONS(32, 1, 65_536);

    final long standard;
    final long min;
    final long max;

    Setting(long standard, long min, long max) {
      this.standard = standard;
      this.min = min;
      this.max = max;
    }

    String directive() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  private enum Fact implements SourceFact {
    /** The error rate and the {@link Setting}s, separated by spaces; absent if all are standard. */
    FILTER_DEFAULTS {
      @Override
      public @Nullable String of(StockSource source) throws IOException {
        if (!source.server().isEmpty() && source.moduleVersion(BloomPlugin.MODULE.name()) < 0) {
          return null;
        }
        try {
          double rate = Double.parseDouble(source.setting(ERROR_RATE));
          StringBuilder recorded = new StringBuilder().append(rate);
          boolean isStandard = rate == STANDARD_RATE;
          for (Setting setting : EnumSet.complementOf(EnumSet.of(Setting.CF_MAX_EXPANSIONS))) {
            long value = Long.parseLong(source.setting(setting.directive()));
            recorded.append(' ').append(Math.clamp(value, setting.min, setting.max));
            isStandard &= value == setting.standard;
          }
          return isStandard ? "" : recorded.toString();
        } catch (NumberFormatException notRevealed) {
          return null;
        }
      }
    },
    /** Present if the source lowers high error rates. Learning that is not worth a full sync. */
    BLOOM_RATE_LIMIT {
      @Override
      public @Nullable String of(StockSource source) {
        return null;
      }

      @Override
      public String assumed(StockSource source) {
        long version = source.moduleVersion(BloomPlugin.MODULE.name());
        return version < 0 || version >= FIRST_VERSION_WITH_RATE_MAX
            ? Double.toString(RATE_MAX)
            : "";
      }
    },
    /** Present if the source refuses an increment of a count-min sketch that would overflow. */
    CMS_OVERFLOW {
      @Override
      public @Nullable String of(StockSource source) {
        return null;
      }

      @Override
      public String assumed(StockSource source) {
        long version = source.moduleVersion(BloomPlugin.MODULE.name());
        // Redis 8 bundles the module under its own version number.
        if (source.baseVersion().matches("\\d{1,2}\\.\\d{1,2}\\..*")) {
          String[] numbers = source.baseVersion().split("\\.", -1);
          version = Long.parseLong(numbers[0]) * 10_000 + Long.parseLong(numbers[1]) * 100;
        }
        return version >= FIRST_VERSION_WITHOUT_SATURATION ? "refused" : "";
      }
    };

    private final String auxField = "millrace-" + name().toLowerCase(Locale.ROOT).replace('_', '-');

    @Override
    public String auxField() {
      return auxField;
    }

    @Override
    public String infoField() {
      return "source_" + name().toLowerCase(Locale.ROOT);
    }

    String in(Call call) {
      return call.keyspace().sourceFacts().get(auxField);
    }
  }

  private final Map<Setting, NumberDirective> directives = new EnumMap<>(Setting.class);
  private final TextDirective errorRate;

  Defaults(Declarations declare) {
    errorRate = declare.text(ERROR_RATE, Double.toString(STANDARD_RATE), Defaults::validRate);
    for (Setting setting : Setting.values()) {
      directives.put(
          setting,
          declare.integer(setting.directive(), setting.standard, setting.min, setting.max));
    }
  }

  private static String validRate(String text) throws ConfigException {
    double rate =
        text.matches("\\+?(\\d+\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?") ? Double.parseDouble(text) : 0;
    if (rate <= 0 || rate >= 1) {
      throw new ConfigException(
          "Value for `bf-error-rate` must be in the range (0.000000, 1.000000)");
    }
    return rate > RATE_MAX ? Double.toString(RATE_MAX) : text;
  }

  /**
   * Whether count-min sketches behave as in Redis 8.12. This holds for clients too, because their
   * commands are propagated as they came.
   */
  static boolean refusesOverflow(Call call) {
    return !Fact.CMS_OVERFLOW.in(call).isEmpty();
  }

  /** This server's value of a directive. */
  long own(Setting setting) {
    return Objects.requireNonNull(directives.get(setting)).value();
  }

  /** The default with which the replication stream is read. */
  @SuppressWarnings("EnumOrdinal") // The order is the stored format.
  static long ofStream(Call call, Setting setting) {
    String recorded = Fact.FILTER_DEFAULTS.in(call);
    return recorded.isEmpty()
        ? setting.standard
        : Long.parseLong(recorded.split(" ", -1)[1 + setting.ordinal()]);
  }

  /** The given value, or the command's default if that is {@link #UNSET}. */
  long or(Call call, long given, Setting setting) {
    if (given != UNSET) {
      return given;
    }
    return call.client().isMasterOrInternal() ? ofStream(call, setting) : own(setting);
  }

  /** The effective error rate of a new Bloom filter. */
  double errorRate(Call call, double given) {
    if (!call.client().isMasterOrInternal()) {
      return given == UNSET ? Double.parseDouble(errorRate.value()) : Math.min(given, RATE_MAX);
    }
    double rate = given;
    if (given == UNSET) {
      String recorded = Fact.FILTER_DEFAULTS.in(call);
      rate = recorded.isEmpty() ? STANDARD_RATE : Double.parseDouble(recorded.split(" ", -1)[0]);
    }
    return Fact.BLOOM_RATE_LIMIT.in(call).isEmpty() ? rate : Math.min(rate, RATE_MAX);
  }
}
