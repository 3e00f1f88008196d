package dev.millrace.engine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The commands and the error that the decoder produced for some input. They are stored as strings,
 * so that tests can compare two results.
 */
record Decoded(List<List<String>> commands, List<@Nullable String> wires, @Nullable String error) {
  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * Decodes the input in pieces, split at the given positions. After each piece, the undecoded
   * bytes move to a new buffer.
   */
  static Decoded of(byte[] stream, int maxCommands, RequestDecoder decoder, int... cuts) {
    List<List<String>> commands = new ArrayList<>();
    List<@Nullable String> wires = new ArrayList<>();
    Request request = new Request();
    RequestBuffer in = new RequestBuffer(64);
    try {
      int from = 0;
      for (int part = 0; part <= cuts.length; part++) {
        int to = part < cuts.length ? cuts[part] : stream.length;
        in.append(stream, from, to - from);
        from = to;
        int before;
        do {
          decoder.decode(in, maxCommands);
          before = in.count();
          for (int i = 0; i < in.count(); i++) {
            in.select(i, request);
            commands.add(texts(request));
            wires.add(wire(request));
          }
          if (in.error() != null) {
            return new Decoded(commands, wires, in.error().reason());
          }
          RequestBuffer rest = new RequestBuffer(64);
          decoder.carry(in, rest);
          in.close();
          in = rest;
        } while (before == maxCommands);
      }
      return new Decoded(commands, wires, null);
    } finally {
      in.close();
    }
  }

  private static List<String> texts(Request request) {
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < request.argc(); i++) {
      texts.add(request.text(i));
    }
    // The decoder precomputes the hash of the command's first key, or 0 if there is no key. Check
    // that value.
    KnownCommand command = request.command();
    int key = command == null ? 0 : command.firstKey();
    boolean hasKey = key > 0 && key < request.argc();
    assertThat(request.keyHash())
        .isEqualTo(hasKey ? Memory.hash(request.address(key), request.length(key)) : 0);
    return texts;
  }

  private static @Nullable String wire(Request request) {
    assertThat(request.wireAddress() == 0).isEqualTo(request.wireLength() == 0);
    return request.wireLength() == 0
        ? null
        : new String(
            Memory.bytes(request.wireAddress(), request.wireLength()), StandardCharsets.ISO_8859_1);
  }
}
