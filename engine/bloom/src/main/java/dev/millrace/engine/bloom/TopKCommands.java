package dev.millrace.engine.bloom;

import static dev.millrace.engine.bloom.Family.ITEM;
import static dev.millrace.engine.bloom.Family.KEY;
import static dev.millrace.engine.bloom.Family.field;
import static dev.millrace.engine.bloom.Family.integer;
import static dev.millrace.engine.bloom.Family.real;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.memory.Decimal;

/** The TOPK commands. Owned by: executor thread. */
final class TopKCommands implements CommandGroup {

  private static final long DEFAULT_WIDTH = 8;
  private static final long DEFAULT_DEPTH = 7;
  private static final double DEFAULT_DECAY = 0.9;
  private static final long DIMENSION_MAX = 0xffff_ffffL;
  private static final long INCREMENT_MAX = 100_000;

  private static final CommandError MISSING = CommandError.ofData("TopK: key does not exist");
  private static final CommandError EXISTS = CommandError.ofData("TopK: key already exists");
  private static final CommandError BAD_K = new CommandError("TopK: invalid k");
  private static final CommandError BAD_WIDTH = new CommandError("TopK: invalid width");
  private static final CommandError BAD_DEPTH = new CommandError("TopK: invalid depth");
  private static final CommandError BAD_DECAY =
      new CommandError("TopK: invalid decay value. must be '<= 1' & '> 0'");
  private static final CommandError NO_ROOM =
      new CommandError("ERR Insufficient memory to create topk data structure");
  private static final CommandError BAD_KEYWORD = new CommandError("WITHCOUNT keyword expected");
  private static final String BAD_INCREMENT =
      "TopK: increment must be an integer greater or equal to 0"
          + " ".repeat(28)
          + "and smaller or equal to 100,000";

  private final TopKType lists;
  private final Family family;
  private final Parser parser = new Parser();

  TopKCommands(TopKType lists) {
    this.lists = lists;
    this.family = new Family(lists, "topk", "topk", "2.0.0", MISSING);
  }

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        family
            .write("reserve", -3, "Creates an empty top-k list.", this::reserve)
            .categories("fast")
            .arguments(
                KEY,
                integer("topk"),
                Argument.block("params", integer("width"), integer("depth"), real("decay"))
                    .optional()));
    table.addLater(
        family
            .write(
                "add",
                -3,
                "Counts items, and returns those that leave the list.",
                call -> add(call, 1))
            .arguments(KEY, ITEM.multiple()));
    table.addLater(
        family
            .write(
                "incrby",
                -4,
                "Like TOPK.ADD, with an increment for each item.",
                call -> add(call, 2))
            .arguments(KEY, Argument.block("items", ITEM, integer("increment")).multiple()));
    table.addLater(
        family
            .read("query", -3, "Checks whether items are in the list.", this::query)
            .arguments(KEY, ITEM.multiple()));
    table.addLater(
        family
            .read("count", -3, "Estimates the counts of items.", this::count)
            .arguments(KEY, ITEM.multiple()));
    table.addLater(
        family
            .read("list", -2, "Returns the list, most frequent item first.", this::list)
            .arguments(KEY, Argument.token("withcount", "WITHCOUNT").optional()));
    table.addLater(
        family
            .read("info", 2, "Describes a top-k list.", this::info)
            .categories("fast")
            .arguments(KEY));
  }

  private void reserve(Call call) {
    boolean hasOptions = call.argc() == 6;
    if (!hasOptions && call.argc() != 3) {
      throw Family.wrongArity(call);
    }
    if (Family.entry(call, 1) != 0) {
      throw EXISTS;
    }
    long k = Parser.integer(call, 2, 1, DIMENSION_MAX, BAD_K);
    long width = hasOptions ? Parser.integer(call, 3, 1, DIMENSION_MAX, BAD_WIDTH) : DEFAULT_WIDTH;
    long depth = hasOptions ? Parser.integer(call, 4, 1, DIMENSION_MAX, BAD_DEPTH) : DEFAULT_DEPTH;
    double decay = hasOptions ? parser.real(call, 5, BAD_DECAY) : DEFAULT_DECAY;
    if (decay <= 0 || decay > 1) {
      throw BAD_DECAY;
    }
    if (lists.create(call, k, width, depth, decay) == 0) {
      throw NO_ROOM;
    }
    Family.changed(call);
    call.reply().ok();
  }

  /**
   * As in Redis, the items before an invalid increment are counted, and an error ends the reply.
   */
  private void add(Call call, int argumentsPerItem) {
    if (call.argc() % argumentsPerItem != 0) {
      throw Family.wrongArity(call);
    }
    long head = family.headToChange(call);
    int end = argumentsPerItem == 1 ? call.argc() : endOfValidIncrements(call);
    call.reply().array((end - 2L) / argumentsPerItem + (end < call.argc() ? 1 : 0));
    for (int i = 2; i < end; i += argumentsPerItem) {
      lists.add(
          head,
          call.address(i),
          call.length(i),
          argumentsPerItem == 1 ? 1 : call.longArgument(i + 1),
          call.reply());
    }
    if (end < call.argc()) {
      call.reply().error(BAD_INCREMENT);
    }
    if (end > 2) {
      Family.changed(call);
      if (end < call.argc()) {
        Family.propagate(call, end);
      }
    }
  }

  private static int endOfValidIncrements(Call call) {
    for (int i = 3; i < call.argc(); i += 2) {
      long increment = Decimal.isLong(call.address(i), call.length(i)) ? call.longArgument(i) : -1;
      if (increment < 0 || increment > INCREMENT_MAX) {
        return i - 1;
      }
    }
    return call.argc();
  }

  private void query(Call call) {
    long head = family.head(call, 1);
    call.reply().array(call.argc() - 2L);
    for (int i = 2; i < call.argc(); i++) {
      call.reply().bool(TopKType.contains(head, call.address(i), call.length(i)));
    }
  }

  private void count(Call call) {
    long head = family.head(call, 1);
    call.reply().array(call.argc() - 2L);
    for (int i = 2; i < call.argc(); i++) {
      call.reply().integer(TopKType.estimate(head, call.address(i), call.length(i)));
    }
  }

  private void list(Call call) {
    if (call.argc() > 3) {
      throw Family.wrongArity(call);
    }
    boolean withCounts = call.argc() == 3;
    if (withCounts && !"withcount".startsWith(call.keyword(2))) {
      throw BAD_KEYWORD;
    }
    long head = family.head(call, 1);
    int[] ranking = TopKType.ranking(head);
    call.reply().array(ranking.length * (withCounts ? 2L : 1L));
    for (int index : ranking) {
      long node = TopKType.node(head, index);
      TopKType.replyWithItem(node, call.reply());
      if (withCounts) {
        call.reply().integer(TopKType.count(node));
      }
    }
  }

  private void info(Call call) {
    long head = family.head(call, 1);
    call.reply().map(4);
    field(call, "k", TopKType.k(head));
    field(call, "width", HeavyKeeper.width(head));
    field(call, "depth", HeavyKeeper.depth(head));
    call.reply().simple("decay");
    call.reply().doubleValue(HeavyKeeper.decay(head));
  }
}
