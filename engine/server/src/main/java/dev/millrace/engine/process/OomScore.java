package dev.millrace.engine.process;

import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.ServerSettings;
import dev.millrace.engine.config.ServerSettings.OomScoreAdj;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@code oom-score-adj} for the Linux OOM killer, with one value for a master and another
 * for a replica. Turning it off restores the original value. The third entry of {@code
 * oom-score-adj-values} is for forked children, which Millrace does not have.
 *
 * <p>Owned by: executor thread.
 */
public final class OomScore {
  /** The procfs file. Writing it involves no disk I/O and does not block. */
  public static final Path PROC_FILE = Path.of("/proc/self/oom_score_adj");

  private static final int SCORE_MAX = 1000;
  private static final Logger LOG = LoggerFactory.getLogger(OomScore.class);

  private final Path file;
  private final ServerSettings settings;
  private final BooleanSupplier isReplica;

  /** The process's original oom_score_adj; null while it is not overridden. */
  private @Nullable Integer original;

  public OomScore(Path file, ServerSettings settings, BooleanSupplier isReplica) {
    this.file = file;
    this.settings = settings;
    this.isReplica = isReplica;
  }

  /** Applies the directives, now and whenever they change. */
  public void watch() {
    settings.oomScoreAdj.onChange(this::apply);
    settings.oomScoreAdjValues.onChange(this::apply);
    roleChanged();
  }

  /**
   * Applies the directives.
   *
   * @throws ConfigException if the value cannot be set
   */
  void apply() throws ConfigException {
    try {
      if (settings.oomScoreAdj.value() == OomScoreAdj.NO) {
        restore();
      } else {
        write();
      }
    } catch (IOException | NumberFormatException e) {
      LOG.warn("{} cannot be set: {}", file, e.getMessage());
      throw new ConfigException("Failed to set oom_score_adj, check server logs.");
    }
  }

  /** Called when the server becomes a replica or a master. */
  public void roleChanged() {
    try {
      apply();
    } catch (ConfigException e) {
      LOG.warn("Could not update oom_score_adj after the role change; the previous value remains");
    }
  }

  private void restore() throws IOException {
    if (original != null) {
      Files.writeString(file, original.toString());
      original = null;
    }
  }

  private void write() throws IOException {
    if (original == null) {
      original = Integer.valueOf(Files.readString(file).strip());
    }
    int value = settings.oomScoreAdjValues.value().get(isReplica.getAsBoolean() ? 1 : 0);
    if (settings.oomScoreAdj.value() != OomScoreAdj.ABSOLUTE) {
      value += original;
    }
    Files.writeString(file, Integer.toString(Math.clamp(value, -SCORE_MAX, SCORE_MAX)));
  }
}
