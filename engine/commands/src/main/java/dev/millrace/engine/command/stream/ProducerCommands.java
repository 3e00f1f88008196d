package dev.millrace.engine.command.stream;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamProducers;
import dev.millrace.engine.value.stream.StreamType;
import java.util.Locale;

/**
 * Commands for idempotent stream producers. XCFGSET sets how many deduplication records are kept
 * and for how long; XIDMPRECORD adds one record.
 *
 * <p>Owned by: executor thread.
 */
final class ProducerCommands implements CommandGroup {
  private static final int KEY = 1;
  private static final int PRODUCER = 2;
  private static final int IDEMPOTENT_ID = 3;
  private static final int ENTRY_ID = 4;
  private static final byte[] DURATION = StreamArguments.word("idmp-duration");
  private static final byte[] MAXSIZE = StreamArguments.word("idmp-maxsize");

  private final StreamType type;
  private final StreamProducers producers;
  private final StreamId id = new StreamId();

  ProducerCommands(StreamType type) {
    this.type = type;
    this.producers = type.producers();
  }

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        updating("xcfgset", "Sets the limits of a stream's idempotency records.")
            .since("8.6.0")
            .arity(-2)
            .arguments(
                Argument.key("key"),
                Argument.of("idmp-duration", "integer").after("IDMP-DURATION").optional(),
                Argument.of("idmp-maxsize", "integer").after("IDMP-MAXSIZE").optional())
            .handledBy(this::configure));
    table.addLater(
        updating(
                "xidmprecord",
                "Records the idempotent ID of an existing entry; meant for AOF files.")
            .since("8.6.2")
            .arity(5)
            .flags(DENYOOM)
            .arguments(
                Argument.key("key"),
                Argument.of("pid", "string"),
                Argument.of("iid", "string"),
                Argument.of("stream-id", "string"))
            .handledBy(this::record));
  }

  private static Command.Builder updating(String name, String summary) {
    return Command.named(name)
        .group("stream")
        .flags(WRITE, FAST)
        .categories("stream")
        .keys(1, 1, 1, "RW", "update")
        .summary(summary)
        .complexity("O(1)");
  }

  private long require(Call call) {
    long entry = StreamArguments.findForWrite(call, KEY);
    if (entry == 0) {
      throw CommandError.NO_SUCH_KEY;
    }
    return type.forWriting(call.database(), entry, call.keyHash(KEY));
  }

  private void configure(Call call) {
    long stream = require(call);
    long duration = 0;
    long size = 0;
    for (int i = KEY + 1; i < call.argc(); i += 2) {
      boolean hasValue = i + 1 < call.argc();
      if (call.is(i, DURATION) && hasValue) {
        duration = limit(call, i, duration, StreamProducers.DURATION_SECONDS_MAX, "seconds");
      } else if (call.is(i, MAXSIZE) && hasValue) {
        size = limit(call, i, size, StreamProducers.RECORDS_MAX, "entries");
      } else {
        throw CommandError.SYNTAX;
      }
    }
    if (duration == 0 && size == 0) {
      throw new CommandError("ERR At least one parameter must be specified");
    }
    duration = duration == 0 ? producers.durationSeconds(stream) : duration;
    size = size == 0 ? producers.recordsPerProducer(stream) : size;
    if (duration != producers.durationSeconds(stream)
        || size != producers.recordsPerProducer(stream)) {
      producers.limit(stream, duration, size);
      ProducerEffects.limited(call, duration, size);
      call.changed();
    }
    call.reply().ok();
  }

  private static long limit(Call call, int option, long before, long max, String unit) {
    String name = call.text(option).toUpperCase(Locale.ROOT);
    if (before != 0) {
      throw new CommandError("ERR " + name + " specified multiple times");
    }
    long value = call.longArgument(option + 1);
    if (value < 1 || value > max) {
      throw new CommandError("ERR " + name + " must be between 1 and " + max + " " + unit);
    }
    return value;
  }

  private void record(Call call) {
    StreamArguments.id(call, ENTRY_ID, id);
    if (call.length(PRODUCER) == 0) {
      throw new CommandError("ERR producer ID must be non-empty");
    }
    if (call.length(IDEMPOTENT_ID) == 0) {
      throw new CommandError("ERR idempotent ID must be non-empty");
    }
    long stream = require(call);
    if (!type.contains(stream, id.millis, id.sequence)) {
      throw CommandError.ofData("ERR No such message in stream");
    }
    long key = call.address(IDEMPOTENT_ID);
    int keyLength = call.length(IDEMPOTENT_ID);
    long known =
        producers.find(stream, call.address(PRODUCER), call.length(PRODUCER), key, keyLength);
    if (known == 0
        || id.compareTo(StreamProducers.millis(known), StreamProducers.sequence(known)) != 0) {
      if (known != 0 && !call.client().isMasterOrInternal()) {
        throw new CommandError(
            "ERR IID already exists for this producer with a different stream ID");
      }
      producers.add(stream, call.address(PRODUCER), call.length(PRODUCER), key, keyLength, id);
      ProducerEffects.recorded(call, PRODUCER, key, keyLength, id);
      call.changed();
    }
    call.reply().ok();
  }
}
