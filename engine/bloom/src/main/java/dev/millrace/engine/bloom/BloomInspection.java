package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.protocol.ReplyWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The commands that describe a Bloom filter. Owned by: executor thread. */
record BloomInspection(Family family) implements CommandGroup {
  private static final CommandError BAD_FIELD = new CommandError("Invalid information value");

  // What Redis adds to the bit arrays in the size that it reports.
  private static final long REPORTED_CHAIN_BYTES = 32;
  private static final long REPORTED_FILTER_BYTES = 64;

  private enum Field {
    CAPACITY("Capacity"),
    SIZE("Size"),
    FILTERS("Number of filters"),
    ITEMS("Number of items inserted"),
    EXPANSION("Expansion rate");

    final String label;

    Field(String label) {
      this.label = label;
    }

    String keyword() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Override
  public void declare(CommandTable table) {
    Argument[] fields =
        Stream.of(Field.values())
            .map(field -> Argument.token(field.keyword(), field.name()))
            .toArray(Argument[]::new);
    table.add(
        family
            .fastRead("card", 2, "Returns the number of items added to a Bloom filter.", this::card)
            .complexity("O(1)")
            .arguments(Family.KEY));
    table.add(
        family
            .fastRead("info", -2, "Returns information about a Bloom filter's size.", this::info)
            .complexity("O(1)")
            .arguments(Family.KEY, Argument.oneOf("single_value", fields).optional()));
    table.add(
        family
            .fastRead("debug", 2, "Returns debug information about each sub-filter.", this::debug)
            .complexity("O(N) in the number of sub-filters.")
            .arguments(Family.KEY));
  }

  private void card(Call call) {
    long entry = family.find(call, 1);
    call.reply().integer(entry == 0 ? 0 : BloomChain.items(SketchType.head(entry)));
  }

  private void info(Call call) {
    if (call.argc() > 3) {
      throw Family.wrongArity(call);
    }
    long chain = family.head(call, 1);
    List<Field> fields =
        Stream.of(Field.values())
            .filter(field -> call.argc() == 2 || field.keyword().equals(call.keyword(2)))
            .toList();
    ReplyWriter reply = call.reply();
    if (fields.isEmpty()) {
      throw BAD_FIELD;
    }
    if (fields.size() == 1 && reply.protocol() == 2) {
      reply.array(1);
      value(reply, chain, fields.getFirst());
      return;
    }
    reply.map(fields.size());
    for (Field field : fields) {
      reply.simple(field.label);
      value(reply, chain, field);
    }
  }

  private static void value(ReplyWriter reply, long chain, Field field) {
    if (field == Field.EXPANSION && !BloomChain.scales(chain)) {
      reply.nullBulk();
      return;
    }
    int filters = BloomChain.filters(chain);
    reply.integer(
        switch (field) {
          case CAPACITY ->
              IntStream.range(0, filters).mapToLong(i -> BloomChain.capacity(chain, i)).sum();
          case SIZE ->
              REPORTED_CHAIN_BYTES
                  + filters * REPORTED_FILTER_BYTES
                  + BloomChain.LAYOUT.totalBytes(chain);
          case FILTERS -> filters;
          case ITEMS -> BloomChain.items(chain);
          case EXPANSION -> BloomChain.growth(chain);
        });
  }

  private void debug(Call call) {
    long chain = family.head(call, 1);
    call.reply().array(1L + BloomChain.filters(chain));
    call.reply().bulk("size:" + BloomChain.items(chain));
    for (int i = 0; i < BloomChain.filters(chain); i++) {
      call.reply()
          .bulk(
              "bytes:%s bits:%s hashes:%s hashwidth:64 capacity:%s size:%s ratio:%s"
                  .formatted(
                      BloomChain.LAYOUT.bytes(chain, i),
                      BloomChain.bits(chain, i),
                      BloomChain.hashes(chain, i),
                      BloomChain.capacity(chain, i),
                      BloomChain.items(chain, i),
                      sixDigits(BloomChain.error(chain, i))));
    }
  }

  /** A number between 0 and 1 as C's {@code %g} prints it. */
  private static String sixDigits(double value) {
    BigDecimal rounded =
        new BigDecimal(value)
            .round(new MathContext(6, RoundingMode.HALF_EVEN))
            .stripTrailingZeros();
    if (value >= 1e-4) {
      return rounded.toPlainString();
    }
    String digits = rounded.unscaledValue().toString();
    int exponent = rounded.scale() - digits.length() + 1;
    String fraction = digits.length() > 1 ? "." + digits.substring(1) : "";
    return digits.charAt(0) + fraction + (exponent < 10 ? "e-0" : "e-") + exponent;
  }
}
