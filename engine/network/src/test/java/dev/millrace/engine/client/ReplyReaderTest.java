package dev.millrace.engine.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplyReaderTest {
  private static ReplyReader reader(String input) {
    return new ReplyReader(
        new ByteArrayInputStream(input.getBytes(StandardCharsets.ISO_8859_1)),
        "the peer",
        new ReplyLimits(8, 4, 2, 2));
  }

  @Test
  void shouldReadEveryKindOfReplyUpToTheLimits() throws IOException {
    ReplyReader in =
        reader("+123456\r\n-ERR\r\n$4\r\na\r\n\u00ff\r\n*2\r\n:-7\r\n*1\r\n$-1\r\n*-1\r\n");
    assertThat(in.read()).isEqualTo(new Reply.Status("123456"));
    assertThat(in.read()).isEqualTo(new Reply.Failure("ERR"));
    assertThat(in.read()).isEqualTo(new Reply.Text("a\r\n\u00ff"));
    Reply inner = new Reply.Items(List.of(Reply.Nothing.TEXT));
    assertThat(in.read()).isEqualTo(new Reply.Items(List.of(new Reply.Number(-7), inner)));
    assertThat(in.read()).isEqualTo(Reply.Nothing.ITEMS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"+1234567\r\n", "$5\r\n", "*3\r\n", "*1\r\n*1\r\n*1\r\n"})
  void l7_shouldRefuseAReplyBeyondTheLimits(String input) {
    assertThatThrownBy(reader(input)::read)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("more than");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\r\n", "+OK\n", "HTTP\r\n", ":x\r\n", "$1\r\nab\r\n"})
  void shouldRejectInvalidResp(String input) {
    assertThatThrownBy(reader(input)::read)
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("the peer sent");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "+OK", "$2\r\na", "$1\r\na", "*2\r\n:1\r\n"})
  void shouldNameThePeerThatClosedTheConnection(String input) {
    assertThatThrownBy(reader(input)::read)
        .isInstanceOf(EOFException.class)
        .hasMessage("the peer closed the connection");
  }

  @Test
  void shouldReadLinesAndRawBytesWithoutLosingAny() throws IOException {
    ReplyReader in = reader("\n$5\r\nREDIS");
    assertThat(in.line()).isEmpty();
    assertThat(in.line()).isEqualTo("$5");
    in.skip(1);
    assertThat(in.text(2)).isEqualTo("ED");
    byte[] rest = new byte[8];
    assertThat(in.read(rest, 0, rest.length)).isEqualTo(2);
    assertThat(rest).startsWith('I', 'S');
  }
}
