package dev.millrace.engine.timeseries;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.plugin.DatasetContext;
import dev.millrace.engine.plugin.Plugin;
import java.util.List;

/** The plugin that registers the TS commands. */
public final class SeriesPlugin implements Plugin {
  /** Tools declare no directives, and keep these initial values. */
  private SeriesSettings settings = new SeriesSettings(new Declarations());

  private List<CommandGroup> commands = List.of();
  private List<InfoSection> sections = List.of();

  @Override
  public void declare(Declarations directives) {
    settings = new SeriesSettings(directives);
  }

  @Override
  public void join(DatasetContext server) {
    SeriesCommands live = new SeriesCommands(server, settings);
    commands = List.of(live);
    sections =
        List.of(
            InfoSection.of(
                "Timeseries",
                false,
                out -> out.field("ts_estimated_timestamps", live.estimatedTimes())));
  }

  @Override
  public List<CommandGroup> commands() {
    return commands;
  }

  @Override
  public List<CommandGroup> commandsOn(DatasetContext dataset) {
    return List.of(new SeriesCommands(dataset, settings));
  }

  @Override
  public List<InfoSection> sections() {
    return sections;
  }
}
