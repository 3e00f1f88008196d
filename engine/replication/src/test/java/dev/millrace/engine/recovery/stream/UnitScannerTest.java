package dev.millrace.engine.recovery.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.StreamScanner;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnitScannerTest {
  private final UnitScanner scanner = new UnitScanner();

  private long end(String text) {
    return scanner.wholeUnitsEnd(MemorySegment.ofArray(text.getBytes(StandardCharsets.ISO_8859_1)));
  }

  private static String command(String... arguments) {
    StringBuilder text = new StringBuilder("*" + arguments.length + "\r\n");
    for (String argument : arguments) {
      text.append('$').append(argument.length()).append("\r\n").append(argument).append("\r\n");
    }
    return text.toString();
  }

  @Test
  void shouldStopAfterTheLastCompleteCommandOrTransaction() {
    long seed = 20261123;
    SplittableRandom random = new SplittableRandom(seed);
    StringBuilder stream = new StringBuilder();
    List<Integer> unitEnds = new ArrayList<>(List.of(0));
    for (int i = 0; i < 60; i++) {
      if (random.nextInt(4) == 0) {
        stream.append(command("MULTI"));
        for (int j = random.nextInt(4); j >= 0; j--) {
          stream.append(command("SET", "k" + j, "EXEC\r\n$MULTI*1".repeat(random.nextInt(3))));
        }
        stream.append(command(random.nextBoolean() ? "EXEC" : "exec"));
      } else {
        stream.append(command("SET", "multi", "x".repeat(random.nextInt(40))));
      }
      unitEnds.add(stream.length());
    }
    String whole = stream.toString();
    int unit = 0;
    for (int cut = 0; cut <= whole.length(); cut++) {
      if (unit + 1 < unitEnds.size() && unitEnds.get(unit + 1) <= cut) {
        unit++;
      }
      assertThat(end(whole.substring(0, cut)))
          .as("cut at %d, seed %d", cut, seed)
          .isEqualTo(unitEnds.get(unit).longValue());
    }
  }

  @Test
  void shouldFindTheSameBoundariesWhenFedByteByByte() {
    List<String> units =
        List.of(
            command("SET", "k", ""),
            command("multi") + command("MULTIPLY", "x") + command("Exec"),
            command("PING"));
    CommandScanner commands = new CommandScanner();
    List<String> found = new ArrayList<>();
    StringBuilder unit = new StringBuilder();
    for (byte octet : String.join("", units).getBytes(StandardCharsets.ISO_8859_1)) {
      unit.append((char) octet);
      if (commands.scan(MemorySegment.ofArray(new byte[] {octet}), 0)
              == CommandScanner.Found.COMMAND
          && !commands.isInTransaction()) {
        found.add(unit.toString());
        unit.setLength(0);
      }
    }
    assertThat(found).isEqualTo(units);
  }

  /** Only a scan byte by byte never takes the fast path. */
  @Test
  void aScanOfAnyInputShouldFindWhatAScanByteByByteFinds() {
    SplittableRandom random = new SplittableRandom(1);
    List<String> names = List.of("MULTI", "exec", "SET", "", "REPLCONF", "xreadgroup");
    for (int round = 0; round < 3000; round++) {
      StringBuilder text = new StringBuilder();
      for (int i = random.nextInt(6); i >= 0; i--) {
        String name = names.get(random.nextInt(names.size()));
        String value = "\r\n7".repeat(random.nextInt(round % 500 == 0 ? 50_000 : 40));
        text.append(random.nextBoolean() ? command(name) : command(name, value));
      }
      if (random.nextBoolean()) {
        text.setCharAt(random.nextInt(text.length()), "*$\r\n019-x".charAt(random.nextInt(9)));
      }
      byte[] bytes = text.toString().getBytes(StandardCharsets.ISO_8859_1);
      StreamScanner.Pieces pieces = scanner.inPieces();
      long expected = 0;
      for (int at = 0; at < bytes.length; at++) {
        boolean ends = pieces.lastUnitEnd(MemorySegment.ofArray(bytes).asSlice(at, 1)) > 0;
        expected = ends ? at + 1 : expected;
      }

      try (Arena arena = Arena.ofConfined()) {
        assertThat(scanner.wholeUnitsEnd(arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes)))
            .as("round %d", round)
            .isEqualTo(expected)
            .isEqualTo(end(text.toString()));
      }
    }
  }

  @Test
  void aScanInPiecesShouldCarryTransactionsAndErrorsIntoTheNextPiece() {
    String ping = command("PING");
    String exec = command("EXEC");
    StreamScanner.Pieces scan = scanner.inPieces();

    assertThat(next(scan, ping + command("MULTI"))).isEqualTo(ping.length());
    assertThat(next(scan, ping + exec.substring(0, 10))).isZero();
    assertThat(next(scan, exec.substring(10) + "?")).isEqualTo(exec.length() - 10);
    assertThat(next(scan, ping)).isZero();
  }

  private static long next(StreamScanner.Pieces scan, String piece) {
    return scan.lastUnitEnd(MemorySegment.ofArray(piece.getBytes(StandardCharsets.ISO_8859_1)));
  }

  @Test
  void shouldFindTheEndOfAValueOfMoreThanAGibibyte(@TempDir Path directory) throws IOException {
    long length = (3L << 29) + 1;
    String before =
        command("MULTI") + command("SET", "k", "v") + "*2\r\n$6\r\nAPPEND\r\n$" + length;
    String after = "\r\n" + command("EXEC");
    long valueAt = before.length() + 2L;
    // Use a sparse file, so that the huge value costs neither disk space nor time.
    try (FileChannel file =
            FileChannel.open(
                directory.resolve("segment"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE);
        Arena arena = Arena.ofConfined()) {
      file.write(ByteBuffer.wrap((before + "\r\n").getBytes(StandardCharsets.ISO_8859_1)), 0);
      file.write(ByteBuffer.wrap(after.getBytes(StandardCharsets.ISO_8859_1)), valueAt + length);
      long size = file.size();
      MemorySegment bytes = file.map(FileChannel.MapMode.READ_ONLY, 0, size, arena);
      assertThat(scanner.wholeUnitsEnd(bytes)).isEqualTo(size);
      assertThat(scanner.wholeUnitsEnd(bytes.asSlice(0, size - 1))).isZero();
    }
  }

  @Test
  void shouldStopAtMalformedInput() {
    String good = command("INCR", "n");
    for (String bad :
        List.of(
            "\0\0\0\0",
            "PING\r\n",
            "*0\r\n",
            "*-1\r\n",
            "*1\r\n$-1\r\n",
            "*1\r\n$4\nPING\r\n",
            "*1\r\n$4\r\nPINGxx",
            "*1\r\n$99999999999999999999\r\n",
            "*99999999999\r\n")) {
      assertThat(end(good + bad + good)).as(bad).isEqualTo(good.length());
    }
  }
}
