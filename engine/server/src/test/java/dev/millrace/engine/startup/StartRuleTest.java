package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.startup.StartRule.Aof;
import dev.millrace.engine.startup.StartRule.Choice;
import dev.millrace.engine.startup.StartRule.Dump;
import dev.millrace.engine.startup.StartRule.Order;
import dev.millrace.engine.startup.StartRule.Setting;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The table of what a start loads. */
class StartRuleTest {
  /** Setting, AOF, dump, order and choice. The first row that matches applies. */
  private static final String TABLE =
      """
      *                             NONE       *        *             DUMP
      APPENDONLY_NO                 IN_USE     NONE     *             REFUSE
      APPENDONLY_NO,NO_PERSISTENCE  IN_USE     KNOWN    BEHIND,OLDER  REFUSE
      APPENDONLY_NO,NO_PERSISTENCE  IN_USE     FOREIGN  BEHIND        REFUSE
      APPENDONLY_NO,NO_PERSISTENCE  *          *        *             DUMP
      *                             *          NONE     *             AOF
      *                             ABANDONED  *        AHEAD         DUMP
      *                             ABANDONED  FOREIGN  NEWER         DUMP
      *                             *          *        SAME          AOF
      UNSET                         *          FOREIGN  *             REFUSE
      *                             *          *        *             AOF
      """;

  @Test
  void everyCombinationShouldGetTheChoiceOfTheTable() {
    for (Setting setting : Setting.values()) {
      for (Aof aof : Aof.values()) {
        for (Dump dump : Dump.values()) {
          for (Order order : Order.values()) {
            List<String> facts = Stream.of(setting, aof, dump, order).map(Enum::name).toList();
            assertThat(StartRule.choose(setting, aof, dump, () -> order))
                .as("%s", facts)
                .isEqualTo(lookUp(facts));
          }
        }
      }
    }
  }

  private static Choice lookUp(List<String> facts) {
    for (String row : TABLE.lines().toList()) {
      String[] cells = row.split(" +", -1);
      boolean matches = true;
      for (int i = 0; i < facts.size(); i++) {
        matches &= cells[i].equals("*") || List.of(cells[i].split(",", -1)).contains(facts.get(i));
      }
      if (matches) {
        return Choice.valueOf(cells[facts.size()]);
      }
    }
    throw new AssertionError("no row for " + facts);
  }
}
