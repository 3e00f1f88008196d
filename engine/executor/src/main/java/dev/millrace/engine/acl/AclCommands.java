package dev.millrace.engine.acl;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/**
 * The ACL command. The LOAD and SAVE handlers are injected, because they wait for disk I/O.
 *
 * <p>Owned by: executor thread.
 */
public final class AclCommands implements CommandGroup {
  private static final CommandError BAD_BITS =
      new CommandError(
          "ERR ACL GENPASS argument must be the number of bits for the output password, a positive"
              + " number up to 4096");
  private static final int BITS = 256;
  private static final int BITS_MAX = 4096;
  private static final long LOG_ENTRIES = 10;
  private static final byte[] RESET = "reset".getBytes(StandardCharsets.US_ASCII);

  private final AccessControl access;
  private final CommandHandler load;
  private final CommandHandler save;
  private final SecureRandom random = new SecureRandom();

  public AclCommands(AccessControl access, CommandHandler load, CommandHandler save) {
    this.access = access;
    this.load = load;
    this.save = save;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        AclDeclarations.acl()
            .subcommand(AclDeclarations.cat().handledBy(this::categories))
            .subcommand(AclDeclarations.deluser().handledBy(this::delete))
            .subcommand(AclDeclarations.dryrun().handledBy(this::dryRun))
            .subcommand(AclDeclarations.genpass().handledBy(this::password))
            .subcommand(AclDeclarations.getuser().handledBy(this::describe))
            .subcommand(AclDeclarations.help().handledBy(help()))
            .subcommand(AclDeclarations.list().handledBy(this::list))
            .subcommand(AclDeclarations.load().handledBy(load))
            .subcommand(AclDeclarations.log().handledBy(this::log))
            .subcommand(AclDeclarations.save().handledBy(save))
            .subcommand(AclDeclarations.setuser().handledBy(this::set))
            .subcommand(AclDeclarations.users().handledBy(this::names))
            .subcommand(
                AclDeclarations.whoami()
                    .handledBy(call -> call.reply().bulk(call.client().user().name()))));
  }

  private static CommandHandler help() {
    return HelpText.of(
        "ACL",
        "CAT [<category>]",
        "    The categories of commands, or the commands of one.",
        "DELUSER <username> [<username> ...]",
        "    Deletes users, and closes their connections.",
        "DRYRUN <username> <command> [<arg> ...]",
        "    Checks whether a user may run a command, without running it.",
        "GETUSER <username>",
        "    The permissions of a user.",
        "GENPASS [<bits>]",
        "    Generates a secure random password, of 256 bits by default.",
        "LIST",
        "    All users as lines of a configuration file.",
        "LOAD",
        "    Reads the users from the ACL file.",
        "LOG [<count> | RESET]",
        "    Recently denied commands and logins.",
        "SAVE",
        "    Writes the users to the ACL file.",
        "SETUSER <username> <attribute> [<attribute> ...]",
        "    Creates or modifies a user.",
        "USERS",
        "    The names of all users.",
        "WHOAMI",
        "    The user of this connection.");
  }

  private static List<String> args(Call call, int from) {
    List<String> args = new ArrayList<>();
    for (int i = from; i < call.argc(); i++) {
      args.add(call.text(i));
    }
    return args;
  }

  private static CommandError usageError(Call call) {
    return new CommandError(
        "ERR unknown subcommand or wrong number of arguments for '"
            + call.text(1)
            + "'. Try ACL HELP.");
  }

  private void categories(Call call) {
    if (call.argc() > 3) {
      throw usageError(call);
    }
    if (call.argc() == 2) {
      List<String> listed = Categories.listed(call.version());
      access.commands().modules().forEach(module -> listed.addAll(module.categories()));
      call.reply().array(listed.size());
      listed.forEach(call.reply()::bulk);
      return;
    }
    String category = call.text(2).toLowerCase(Locale.ROOT);
    if (!Categories.exists(category, call.version())) {
      throw new CommandError("ERR Unknown category '" + call.text(2) + "'");
    }
    List<String> found = new ArrayList<>();
    for (Command command : access.commands().shown()) {
      if (command.categories().contains(category)) {
        found.add(command.fullName());
      }
      for (Command child : command.subcommands().values()) {
        if (child.categories().contains(category)) {
          found.add(child.fullName());
        }
      }
    }
    call.reply().array(found.size());
    found.forEach(call.reply()::bulk);
  }

  private void set(Call call) {
    access.set(call.text(2), args(call, 3), call.client());
    call.reply().ok();
  }

  private void delete(Call call) {
    call.reply().integer(access.delete(args(call, 2), call.client()));
  }

  private void list(Call call) {
    List<String> lines = access.lines();
    call.reply().array(lines.size());
    lines.forEach(call.reply()::bulk);
  }

  private void names(Call call) {
    call.reply().array(access.all().size());
    access.all().forEach(user -> call.reply().bulk(user.name()));
  }

  private void describe(Call call) {
    AclUser user = access.find(call.text(2));
    ReplyWriter reply = call.reply();
    if (user == null) {
      reply.nullBulk();
      return;
    }
    reply.map(6);
    reply.bulk("flags");
    List<String> flags = RuleText.flags(user);
    reply.set(flags.size());
    flags.forEach(reply::bulk);
    reply.bulk("passwords");
    reply.array(user.passwords.size());
    user.passwords.forEach(reply::bulk);
    describe(reply, user.root);
    reply.bulk("selectors");
    reply.array(user.selectors.size());
    for (Selector selector : user.selectors) {
      reply.map(3);
      describe(reply, selector);
    }
  }

  private void describe(ReplyWriter reply, Selector selector) {
    reply.bulk("commands");
    reply.bulk(access.text().commands(selector));
    reply.bulk("keys");
    reply.bulk(RuleText.keys(selector));
    reply.bulk("channels");
    reply.bulk(RuleText.channels(selector));
  }

  private void password(Call call) {
    if (call.argc() > 3) {
      throw usageError(call);
    }
    long bits = call.argc() == 3 ? call.longArgument(2) : BITS;
    if (bits <= 0 || bits > BITS_MAX) {
      throw BAD_BITS;
    }
    int digits = (int) ((bits + 3) / 4);
    byte[] bytes = new byte[(digits + 1) / 2];
    random.nextBytes(bytes);
    call.reply().bulk(HexFormat.of().formatHex(bytes).substring(0, digits));
  }

  private void dryRun(Call call) {
    AclUser user = access.find(call.text(2));
    if (user == null) {
      throw new CommandError("ERR User '" + call.text(2) + "' not found");
    }
    Command command = access.commands().find(call.text(3));
    if (command != null && command.isContainer() && call.argc() > 4) {
      command = command.subcommands().get(call.text(4).toLowerCase(Locale.ROOT));
    }
    if (command == null) {
      throw new CommandError("ERR Command '" + call.text(3) + "' not found");
    }
    if (!command.accepts(call.argc() - 3)) {
      throw new CommandError(
          "ERR wrong number of arguments for '" + command.fullName() + "' command");
    }
    switch (user.check(command, call.request(), 3)) {
      case NONE -> call.reply().ok();
      case KEY -> denied(call, "access the '" + call.text(user.deniedArgument()) + "' key");
      case CHANNEL -> denied(call, "access the '" + call.text(user.deniedArgument()) + "' channel");
      default -> denied(call, "run the '" + command.fullName() + "' command");
    }
  }

  private static void denied(Call call, String what) {
    String subject = !call.repliesAsRedis70() ? "User " + call.text(2) : "This user";
    call.reply().bulk(subject + " has no permissions to " + what);
  }

  private void log(Call call) {
    if (call.argc() > 3) {
      throw usageError(call);
    }
    if (call.argc() == 3 && call.is(2, RESET)) {
      access.log().clear();
      call.reply().ok();
      return;
    }
    List<AccessLog.Entry> entries =
        access.log().newest(call.argc() == 3 ? call.longArgument(2) : LOG_ENTRIES);
    ReplyWriter reply = call.reply();
    reply.array(entries.size());
    for (AccessLog.Entry entry : entries) {
      boolean showsIdentity = !call.repliesAsRedis70();
      reply.map(showsIdentity ? 10 : 7);
      reply.bulk("count");
      reply.integer(entry.count);
      field(reply, "reason", entry.reason.label());
      field(reply, "context", entry.context);
      field(reply, "object", entry.object);
      field(reply, "username", entry.user);
      reply.bulk("age-seconds");
      reply.doubleValue((access.nowMillis() - entry.millis) / 1000.0);
      field(reply, "client-info", entry.client);
      if (showsIdentity) {
        reply.bulk("entry-id");
        reply.integer(entry.id);
        reply.bulk("timestamp-created");
        reply.integer(entry.createdMillis);
        reply.bulk("timestamp-last-updated");
        reply.integer(entry.millis);
      }
    }
  }

  private static void field(ReplyWriter reply, String name, String value) {
    reply.bulk(name);
    reply.bulk(value);
  }
}
