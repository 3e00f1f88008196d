package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.ReplyReader;
import dev.millrace.engine.simulation.machine.Tap;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Reports the commands on one end of a connection, and pairs each with its reply. */
final class CommandTap implements Tap {
  enum End {
    CLIENT,
    SERVER
  }

  private final End end;
  private final Decoder commands;
  private final Decoder replies;

  CommandTap(End end, Consumer<List<String>> onCommand, BiConsumer<List<String>, Reply> onReply) {
    this.end = end;
    Queue<List<String>> unanswered = new ArrayDeque<>();
    commands =
        new Decoder(value -> {
          List<String> command = Link.words(value);
          unanswered.add(command);
          onCommand.accept(command);
        });
    replies =
        new Decoder(value -> {
          // A Pub/Sub message answers no command.
          if (!unanswered.isEmpty()) {
            onReply.accept(unanswered.remove(), value);
          }
        });
  }

  @Override
  public void read(ByteBuffer bytes) {
    (end == End.CLIENT ? replies : commands).add(bytes);
  }

  @Override
  public void wrote(ByteBuffer bytes) {
    (end == End.CLIENT ? commands : replies).add(bytes);
  }

  private static final class Decoder {
    private final Consumer<Reply> onValue;
    private byte[] incomplete = {};

    Decoder(Consumer<Reply> onValue) {
      this.onValue = onValue;
    }

    void add(ByteBuffer bytes) {
      byte[] all =
          ByteBuffer.allocate(incomplete.length + bytes.remaining())
              .put(incomplete)
              .put(bytes)
              .array();
      ByteArrayInputStream in = new ByteArrayInputStream(all);
      ReplyReader values = new ReplyReader(in, "the peer", ReplyLimits.LARGE);
      int left = all.length;
      try {
        for (; left > 0; left = in.available()) {
          onValue.accept(values.read());
        }
      } catch (EOFException e) {
        // The rest of this value follows.
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      incomplete = Arrays.copyOfRange(all, all.length - left, all.length);
    }
  }
}
