package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.resp.InfoText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SourceAgeTest {
  private final List<String> reported = new ArrayList<>();
  private final SourceAge age = new SourceAge(reported::add);

  private void note(int stale, long millis) throws IOException {
    age.update(new InfoText("master_data_stale:" + stale + "\r\nmaster_data_age_ms:" + millis));
  }

  @Test
  void aBackupShouldLogWhenItsSourceReplicaBecomesStaleOrCatchesUp() throws IOException {
    age.update(new InfoText("role:master"));
    note(0, 700);
    assertThat(reported).isEmpty();

    note(1, 53_000);
    note(1, 52_000);
    assertThat(age.staleMillis()).isEqualTo(52_000);
    assertThat(reported).singleElement().asString().contains("53 s old");

    note(0, 700);
    assertThat(age.staleMillis()).isZero();
    assertThat(reported).hasSize(2);
  }

  @Test
  void shouldAssumeThatAStaleReplicaIsFarBehindIfItsLagIsUnknown() throws IOException {
    note(1, -1);

    assertThat(age.staleMillis()).isGreaterThan(86_400_000);
    assertThat(reported).singleElement().asString().contains("unknown age");
  }
}
