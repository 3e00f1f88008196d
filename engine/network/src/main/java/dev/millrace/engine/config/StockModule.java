package dev.millrace.engine.config;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The modules of Redis 8, Redis Stack and Valkey, which a {@code loadmodule} line may name. Each is
 * recognized by its file name; the file is never opened.
 */
enum StockModule {
  JSON("json"),
  LUA("lua"),
  BLOOM("bloom", "bf-", "cf-", "bf."),
  TIME_SERIES("timeseries", "ts-"),
  /** Packages load these whether or not they are used, so only their data is refused. */
  ABSENT("redisearch|search|graph|gears|compat|ldap");

  private final Pattern fileName;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> directivePrefixes;

  StockModule(String names, String... directivePrefixes) {
    this.fileName =
        Pattern.compile(
            "(?i)(lib)?(re|redis|valkey)?[-_]?(" + names + ")(\\..*|[-_](v?\\d|oss).*)?");
    this.directivePrefixes = List.of(directivePrefixes);
  }

  /** Applies a {@code loadmodule} line. */
  static void load(Config config, String path, List<String> arguments) throws ConfigException {
    String file = path.substring(path.lastIndexOf('/') + 1);
    StockModule module =
        Arrays.stream(values())
            .filter(each -> each.fileName.matcher(file).matches())
            .findFirst()
            .orElseThrow(() ->
                new ConfigException(
                    "Modules are not supported, except for the built-in JSON, Bloom and time series"
                        + " modules. Remove the line if you do not need this one"));
    String line = "loadmodule " + ConfigSyntax.quote(file);
    if (module == ABSENT) {
      config.addWarning(
          line
              + " is ignored: Millrace does not have this module, and refuses its commands and its data");
      return;
    }
    config.addNotice(line + " is not needed: its commands are built in");
    for (int i = 0; i < arguments.size(); i += 2) {
      String name = ConfigSyntax.quote(arguments.get(i));
      Directive directive = module.directiveFor(config, arguments.get(i));
      if (directive == null) {
        config.addWarning(line + ": the argument " + name + " has no effect in Millrace");
      } else if (i + 1 == arguments.size()) {
        throw new ConfigException(name + " needs a value");
      } else {
        setUnlessExplicit(directive, arguments.get(i + 1));
      }
    }
  }

  /** An argument is a directive's name, with or without its prefix: {@code ERROR_RATE}. */
  private @Nullable Directive directiveFor(Config config, String argument) {
    String name =
        argument.toLowerCase(Locale.ROOT).replace('_', '-').replace("chunk-type", "encoding");
    for (String prefix : directivePrefixes) {
      Directive directive = config.find(name.startsWith(prefix) ? name : prefix + name);
      if (directive != null) {
        return directive;
      }
    }
    return null;
  }

  /** As in Redis, a directive overrides the argument even from an earlier line. */
  private static void setUnlessExplicit(Directive directive, String value) throws ConfigException {
    Object before = directive.snapshot();
    try {
      directive.set(List.of(value));
    } catch (ConfigException refused) {
      throw new ConfigException(directive.name() + ": " + refused.text());
    }
    directive.markInherited();
    if (directive.isExplicit()) {
      directive.restore(before);
    }
  }
}
