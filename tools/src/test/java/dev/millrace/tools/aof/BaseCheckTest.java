package dev.millrace.tools.aof;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.ledger.LedgerRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BaseCheckTest {

  @Test
  void aBaseShouldNotBeJudgedByTheRecordOfTheOneThatItReplaces(@TempDir Path directory)
      throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("base-0.rdb"), "REDIS0009\377" + "\0".repeat(8), ISO_8859_1);
    BaseInfo base = new BaseInfo(0, file, Files.size(file));
    LedgerRecord former = new LedgerRecord.BaseAdopted(0, 4912, 1, 7);

    assertThat(BaseCheck.of(base, List.of(former))).isPresent();
    assertThat(BaseCheck.of(base, List.of(former, new LedgerRecord.BaseRetired(0, 2)))).isEmpty();
  }
}
