package dev.millrace.engine.admin.info;

import dev.millrace.engine.admin.ServerDeclarations;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The INFO command. Prints the requested sections in registration order. {@code default} selects
 * the sections shown without arguments; {@code all} and {@code everything} select every section.
 *
 * <p>Owned by: executor thread.
 */
public final class InfoCommand implements CommandGroup {
  private final Supplier<List<InfoSection>> sections;
  private final InfoWriter out = new InfoWriter();

  /** Creates the command. The supplier is called on every INFO. */
  public InfoCommand(Supplier<List<InfoSection>> sections) {
    this.sections = sections;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(ServerDeclarations.info().handledBy(this::info));
  }

  private void info(Call call) {
    Set<String> requested = new HashSet<>();
    for (int i = 1; i < call.argc(); i++) {
      requested.add(call.text(i).toLowerCase(Locale.ROOT));
    }
    boolean all = requested.contains("all") || requested.contains("everything");
    boolean defaults = requested.isEmpty() || requested.contains("default");
    out.begin(call.client().options().libraryName());
    for (InfoSection section : sections.get()) {
      if (all || (defaults && section.isDefault()) || requested.contains(section.name())) {
        out.section(section);
      }
    }
    out.writeTo(call.reply());
  }
}
