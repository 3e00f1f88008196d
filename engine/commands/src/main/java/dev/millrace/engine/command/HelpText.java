package dev.millrace.engine.command;

import java.util.List;

/**
 * Builds HELP replies: an array of lines with a header and footer common to all container commands.
 */
public final class HelpText {
  private HelpText() {}

  /** Creates the HELP handler of a container command. */
  public static CommandHandler of(String container, String... lines) {
    List<String> body = List.of(lines);
    return call -> {
      call.reply().array(body.size() + 3L);
      call.reply().simple(container + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
      body.forEach(call.reply()::simple);
      call.reply().simple("HELP");
      call.reply().simple("    Lists the subcommands.");
    };
  }
}
