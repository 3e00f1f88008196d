package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The plugin that runs a server as a voter, without a dataset.
 *
 * <p>Every server instantiates this class, just to ask {@code appliesTo} whether the plugin
 * applies. So the class loads Ratis and its other dependencies only in voter mode.
 */
public final class VoterPlugin implements Plugin {
  private @Nullable Voter voter;

  @Override
  public boolean appliesTo(Mode mode) {
    return mode == Mode.VOTER;
  }

  @Override
  public void prepare(Config config) throws IOException {
    if (!config.consensus.isOn()) {
      throw new IOException(
          "a voter requires the list of all voters, including itself: consensus-voters host:port …");
    }
    voter = new Voter();
  }

  @Override
  public void initialize(PluginContext server) throws IOException {
    if (voter != null) {
      voter.start(server);
    }
  }

  @Override
  public List<CommandGroup> commands() {
    return voter == null ? List.of() : List.of(voter.commands());
  }

  @Override
  public List<InfoSection> sections() {
    return voter == null ? List.of() : List.of(InfoSection.of("Voter", voter::write));
  }

  @Override
  public void close() throws IOException {
    if (voter != null) {
      voter.close();
    }
  }
}
