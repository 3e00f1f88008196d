package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BusInboxTest {
  @Test
  void shouldPreserveMessageOrderWhileAScriptRuns() {
    List<Runnable> tasks = new ArrayList<>();
    List<String> handled = new ArrayList<>();
    BusInbox inbox = new BusInbox(tasks::add);
    inbox.add(() -> handled.add("fail"), () -> false);
    inbox.add(() -> handled.add("ping again"), () -> handled.add("ping"));
    inbox.drainDuringScript();
    inbox.add(() -> handled.add("update"), () -> false);
    assertThat(handled).containsExactly("ping");
    assertThat(tasks).hasSize(1);
    tasks.getFirst().run();
    assertThat(handled).containsExactly("ping", "fail", "update");
  }
}
