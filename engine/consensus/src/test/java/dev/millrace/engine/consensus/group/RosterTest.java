package dev.millrace.engine.consensus.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RosterTest {
  private static final Leader LEADER = new Leader("a", 1, "a:1");

  private final Register register = new Register();
  private long nowMillis;

  /**
   * Each story begins with the leader a. A node is admitted (+), shut down (-), lost (!) or
   * forgotten (/). A number is a pause in minutes.
   */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a stopped node of a new group     | +b +c -b             | abc
          two stopped nodes of five         | +b +c +d +e -b -c    | abcde
          a stopped node of four            | +b +c +d 90 -b       | abcd
          the newest node stops             | +b +c 90 +d -d       | abcd
          a partition after a node is added | +b +c 90 +d !b       | abcd
          the added node is not in sync     | +b +c 90 +d !d -b    | abcd
          a restart                         | +b +c -b -c +b       | abc
          a restart after growing           | +b 90 +c -b +b       | acb
          add, then stop                    | +b +c +d -b          | adc
          add, then stop, in a pair         | +b 90 +c -b          | ac
          one node replaces only one        | +b +c 90 +d -b -c    | adc
          add two, then stop two            | +b +c 90 +d +e -b -c | aed
          lose, then add                    | +b +c !b +d          | adc
          a replaced node returns           | +b +c !b +d +b       | adcb
          an absent node is forgotten       | +b +c !b /b          | ac
          a member is not forgotten         | +b +c /b             | abc
          """)
  void aNodeShouldCountUntilItIsReplaced(String name, String story, String counted) {
    play(story);
    assertThat(group().roster().seats())
        .extracting(Roster.Seat::node)
        .containsExactly(counted.split(""));
  }

  @ParameterizedTest
  @CsvSource({"+b +c !b, /b, b:1", "+b +c !b, +d, ''", "+b +c 90 +d, -b, ''", "+b, +c, ''"})
  void onlyAnOperatorShouldMakeANodeCountAsForgotten(String story, String step, String forgotten) {
    play(story);
    Group before = group();
    playSteps(step);
    assertThat(group().roster()).isNotEqualTo(before.roster());
    assertThat(String.join(" ", group().forgottenSince(before))).isEqualTo(forgotten);
  }

  @Test
  void aLateViewFromBeforeAMemberGotItsSeatShouldNotMakeItCountAsForgotten() {
    play("+b");
    Roster withoutC = group().roster();
    playSteps("+c");
    assertThat(group().withRoster(withoutC).forgottenSince(group())).isEmpty();
  }

  @Test
  void theRosterShouldSurviveElectionsAndSnapshots() {
    play("+b +c !c");
    Roster before = group().roster();
    propose(new Proposal.Lead("g", "id", 2, new Leader("b", 1, "b:1"), false));
    propose(new Proposal.Lead("g", "id", 3, LEADER, true));
    register.restore(register.lines());
    assertThat(group().epoch()).isEqualTo(3);
    assertThat(group().roster()).isEqualTo(before);
  }

  private void play(String story) {
    propose(new Proposal.Lead("g", "id", 1, LEADER, false));
    report(Roster.Event.JOINED, "a");
    playSteps(story);
  }

  private void playSteps(String story) {
    for (String step : story.split(" ", -1)) {
      String node = step.substring(1);
      Proposal dismissal = new Proposal.Dismiss("g", "id", group().version(), LEADER, node);
      switch (step.charAt(0)) {
        case '+' -> {
          propose(new Proposal.Admit("g", "id", group().version(), LEADER, node, node + ":1"));
          report(Roster.Event.JOINED, node);
        }
        case '-' -> {
          propose(dismissal);
          report(Roster.Event.STOPPED, node);
        }
        case '!' -> propose(dismissal);
        case '/' -> report(Roster.Event.FORGOTTEN, node);
        default -> nowMillis += TimeUnit.MINUTES.toMillis(Long.parseLong(step));
      }
    }
  }

  private void report(Roster.Event event, String node) {
    propose(new Proposal.RosterChange("g", "id", event, node, "west", nowMillis));
  }

  private void propose(Proposal proposal) {
    Answer _ = register.decide(Objects.requireNonNull(Proposal.of(proposal.tokens())));
  }

  private Group group() {
    return Objects.requireNonNull(register.find("g"));
  }
}
