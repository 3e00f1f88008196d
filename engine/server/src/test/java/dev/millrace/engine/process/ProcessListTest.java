package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what a process shows of its arguments. */
@Tag("server")
class ProcessListTest {
  private final Config config = new Config();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a.conf,--port,1,--save,                        | a.conf,--port,1,--save,
          --requirepass,secret,--port,1                  | --requirepass,*,--port,1
          --RequirePass,--secret,--port,1                | --RequirePass,*,--port,1
          --requirepass,,--masterauth,secret             | --requirepass,,--masterauth,*
          --masterauth secret,--port 1                   | --masterauth *,--port 1
          --masterauth=secret                            | --masterauth=*
          --tls-key-file-pass,secret                     | --tls-key-file-pass,*
          --user,app,on,>secret,--port,1                 | --user,*,*,*,--port,1
          --user app,>secret                             | --user *,*
          --sentinel auth-pass main secret               | --sentinel *
          --rename-command,CONFIG,secret                 | --rename-command,*,*
          redis://app:se@cret@host:1,--to=rediss://x@h   | redis://*@host:1,--to=rediss://*@h
          -Dhttp.proxyPassword=secret,-Dhttp.proxyPort=1 | -Dhttp.proxyPassword=*,-Dhttp.proxyPort=1
          """)
  void secretsShouldBeMaskedAndOtherArgumentsShouldStay(String given, String shown) {
    List<String> words = List.of(given.split(",", -1));
    assertThat(ProcessList.masked(words, name -> ProcessList.isSecret(config, name)))
        .containsExactly(shown.split(",", -1));
  }

  @Test
  void aRunningServerShouldUseThePasswordThatItNoLongerShows() throws IOException {
    try (LiveServer server = LiveServer.start("--masterauth", "open-sesame")) {
      String pid = server.client().text("INFO", "server").split("process_id:", -1)[1];
      Path shown = Path.of("/proc", pid.lines().findFirst().orElseThrow(), "cmdline");
      assertThat(Files.readString(shown)).contains("--masterauth").doesNotContain("sesame");
      assertThat(server.client().text("CONFIG", "GET", "masterauth")).contains("open-sesame");
    }
  }
}
