package dev.millrace.tools.check;

import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException.Problem;
import dev.millrace.engine.config.ConfigSyntax;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.IncludePattern;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.OtherVersions;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.config.WithoutEffect;
import dev.millrace.engine.config.WrittenText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Turns the lines of a Redis configuration into those for Millrace. The server's own loader judges
 * each line. Text has one char per byte.
 */
final class Conversion {
  /** Besides Millrace's directives, the lines that may restrict access. None is ever dropped. */
  private static final Pattern GUARD = Pattern.compile("user|role|rename-command|include|tls-.*");

  private static final String NO_EFFECT = "it has no effect in Millrace";
  private static final String OLD_AOF =
      "Move any old AOF out of dir before the first start, which could load it";

  /** What the source's lines amount to. */
  private final Config source;

  private final Config trial = ConfigCheck.newConfig(Mode.STANDALONE);

  Conversion(Config source) {
    this.source = source;
  }

  /** Converts a {@code redis.conf}. Its comments and its order stay. */
  static ConfigDraft ofFile(Path file, Report report) throws IOException {
    String content = WrittenText.read(file);
    if (ConfigCheck.isOfSentinel(content)) {
      throw new IOException(
          "nothing to write: millrace sentinel uses " + file + " as it is. Leave out --write");
    }
    Config source = ConfigCheck.newConfig(Mode.STANDALONE);
    var _ = ConfigCheck.load(source, content);
    requireNoUnusedAof(source.persistence, file);
    ConfigDraft draft = new ConfigDraft();
    draft.comment("Written by millrace check from " + ByteText.of(file.toString()) + ".");
    new Conversion(source).convertAll(content, draft);
    if (!source.persistence.appendonly.isExplicit()) {
      draft.comment("millrace check, on appendonly: the AOF is on by default. " + OLD_AOF + ".");
    }
    RetentionLine.ofFile(source, draft, report);
    return draft;
  }

  /** The new file leaves the AOF on. Without {@code appendonly yes}, Redis has ignored it. */
  private static void requireNoUnusedAof(PersistenceSettings settings, Path file)
      throws IOException {
    if (settings.appendonly.isExplicit() && settings.appendonly.value()) {
      return;
    }
    Path singleFile = settings.directory().resolve(settings.appendfilename.value());
    for (Path aof : List.of(settings.logDirectory(), singleFile)) {
      if (Files.exists(aof)) {
        throw new IOException(
            "nothing was written: a start with the new file could load old data from %s, which Redis ignores with %s. Move it away, or set appendonly yes if it is in use"
                .formatted(aof, file));
      }
    }
  }

  private void convertAll(String content, ConfigDraft draft) throws IOException {
    for (String line : content.split("\r?\n")) {
      convert(line, draft);
    }
  }

  void convert(String line, ConfigDraft draft) throws IOException {
    if (line.matches("(?s)[ \t\r]*(#.*)?")) {
      draft.keep(line);
      return;
    }
    String name = ConfigDraft.nameOf(line).toLowerCase(Locale.ROOT);
    List<String> words = ConfigSyntax.split(line);
    Directive directive = trial.find(name);
    Optional<String> error = refusal(line);
    if (error.isPresent()) {
      if (directive != null || GUARD.matcher(name).matches()) {
        draft.keepRefused(line, error.get());
      } else {
        draft.drop(line, "a start would refuse it: " + error.get());
      }
    } else if (words == null || words.size() < 2) {
      draft.keep(line);
    } else if (directive != null) {
      convertDirective(line, directive, words.subList(1, words.size()), draft);
    } else if (name.equals("include")) {
      convertInclude(line, words.get(1), draft);
    } else if (name.equals("loadmodule")) {
      convertModule(line, words, draft);
    } else if (OtherVersions.isKnown(name)) {
      draft.drop(line, NO_EFFECT);
    } else {
      draft.keep(line);
    }
  }

  /** Why the loader refuses this line. The report has the conflicts between lines. */
  Optional<String> refusal(String line) {
    return ConfigCheck.load(trial, line).stream()
        .filter(problem -> problem.line() > 0)
        .map(Problem::error)
        .findFirst();
  }

  private void convertDirective(
      String line, Directive directive, List<String> values, ConfigDraft draft) {
    String name = directive.name();
    String nearest = OtherVersions.translateValue(name, values.getFirst());
    if (WithoutEffect.NAMES.contains(name)) {
      draft.drop(line, NO_EFFECT);
    } else if (name.equals("appendonly") && !isAppendonlyKept()) {
      draft.drop(
          line,
          "the AOF is on by default. Without it, a restart loses unsaved writes, and replicas that"
              + " are behind need a full sync. "
              + OLD_AOF);
    } else if (name.equals("repl-backlog-size") && RetentionLine.hasLargeBacklog(trial)) {
      draft.drop(line, RetentionLine.WHY_NO_BACKLOG);
    } else if (name.equals("client-output-buffer-limit")
        && values.size() == 4
        && values.getFirst().matches("(?i)replica|slave")) {
      draft.drop(line, "a replica that lags is served from the AOF, and is not disconnected");
    } else if (!nearest.equals(values.getFirst())) {
      draft.replace(line, name + " " + nearest, "this is the nearest value that Millrace has");
    } else {
      draft.keep(line);
    }
  }

  /** A {@code yes} that a later line overrides must go too, or a start would load an old AOF. */
  private boolean isAppendonlyKept() {
    return trial.persistence.appendonly.value() && source.persistence.appendonly.value();
  }

  /** The loader has read these files, so they exist and do not include each other for ever. */
  private void convertInclude(String line, String pattern, ConfigDraft draft) throws IOException {
    ConfigDraft included = new ConfigDraft();
    for (Path file : IncludePattern.files(ConfigCheck.decoded(pattern))) {
      convertAll(WrittenText.read(file), included);
    }
    if (included.hasChanges()) {
      draft.inline(line, included);
    } else {
      draft.keep(line);
    }
  }

  private static void convertModule(String line, List<String> words, ConfigDraft draft) {
    if (ConfigCheck.ofModule(words.get(1)) != Section.SUPPORTED) {
      draft.drop(line, "Millrace does not have this module, and refuses its commands and its data");
    } else if (words.size() == 2) {
      draft.drop(line, "this module is built in");
    } else {
      // Its arguments set directives.
      draft.keep(line);
    }
  }
}
