package dev.millrace.engine.bloom;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.RedisModuleName;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.plugin.DatasetContext;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.value.ValueTypes;
import java.util.List;

/** The plugin that registers the BF, CF, CMS, TOPK and TDIGEST commands. */
public final class BloomPlugin implements Plugin {
  static final RedisModuleName MODULE =
      new RedisModuleName("bf", 80800, "bloom", "cuckoo", "cms", "topk", "tdigest");

  private List<CommandGroup> commands = List.of();

  // The tools declare no directives.
  private Defaults defaults = new Defaults(new Declarations());

  @Override
  public void declare(Declarations directives) {
    defaults = new Defaults(directives);
  }

  @Override
  public void join(DatasetContext server) {
    commands = commandsOn(server);
  }

  @Override
  public List<CommandGroup> commands() {
    return commands;
  }

  @Override
  public List<CommandGroup> commandsOn(DatasetContext dataset) {
    ValueTypes types = dataset.types();
    return List.of(
        table -> table.emulateModule(MODULE),
        new BloomCommands(types.module(BloomType.class), defaults, dataset.scratch()),
        new CuckooCommands(types.module(CuckooType.class), defaults, dataset.scratch()),
        new CountMinCommands(types.module(CountMinType.class)),
        new TopKCommands(types.module(TopKType.class)),
        new TDigestCommands(types.module(TDigestType.class), dataset.scratch()));
  }
}
