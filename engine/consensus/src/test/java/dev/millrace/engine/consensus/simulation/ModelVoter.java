package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.consensus.VoterIdentity;
import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for a quorum of voters: the real {@link Register} without Raft. As with a lagging
 * voter, a query may return the state before the last proposal.
 */
public final class ModelVoter implements Plugin {
  private static final String UNKNOWN = "ERR the outcome is unknown";

  private final Register register = new Register();
  private final World world;
  private final Consumer<Group> onChange;
  private final Draw draw;
  private final String address;
  private Map<String, Group> earlier = Map.of();
  private boolean isReliable = true;
  private final List<Proposal> held = new ArrayList<>();
  private @Nullable Class<? extends Proposal> heldKind;

  /** {@code onChange} is called with a group whose leader or members have changed. */
  public ModelVoter(World world, Consumer<Group> onChange, String address) {
    this.world = world;
    this.onChange = onChange;
    draw = new Draw(world.random().split());
    this.address = address;
  }

  /** Unreliable voters lag further, lose replies, and commit some proposals after later ones. */
  public void beReliable(boolean value) {
    isReliable = value;
  }

  /** Leaves all proposals of this kind undecided until {@link #decideHeld}. */
  void hold(Class<? extends Proposal> kind) {
    heldKind = kind;
  }

  boolean holdsProposal() {
    return !held.isEmpty();
  }

  void decideHeld() {
    heldKind = null;
    world.trace("the voters decide " + held.size() + " proposals late");
    held.forEach(this::decide);
    held.clear();
  }

  @Nullable Group group() {
    return group("main");
  }

  public @Nullable Group group(String name) {
    return register.find(name);
  }

  @Override
  public boolean appliesTo(Mode mode) {
    return mode == Mode.VOTER;
  }

  @Override
  public List<CommandGroup> commands() {
    return List.of(table ->
        table.add(
            Command.named("voter")
                .arity(-2)
                .group("sentinel")
                .since("7.0.0")
                .traits(Trait.FOR_SENTINEL)
                .complexity("O(1)")
                .summary("Answers a node.")
                .handledBy(this::run)));
  }

  private void run(Call call) {
    String name = call.argc() > 2 ? call.text(2) : "";
    Group current = group(name);
    switch (call.text(1)) {
      case "IDENTITY" ->
          call.reply()
              .simple(
                  new VoterIdentity("model", current == null ? "" : current.id(), Set.of(address))
                      .line());
      case "STATUS" -> reply(call, List.of(address + " state=leader lag=0"));
      case "ASK" -> {
        reply(call, new Answer(true, draw.oneIn(4) ? earlier.get(name) : current).tokens());
        catchUp();
      }
      default -> {
        catchUp();
        Proposal proposal =
            Proposal.of(IntStream.range(2, call.argc()).mapToObj(call::text).toList());
        propose(call, Objects.requireNonNull(proposal));
      }
    }
  }

  private void catchUp() {
    if (isReliable || draw.oneIn(4)) {
      earlier = register.all();
    }
  }

  private void propose(Call call, Proposal proposal) {
    if (heldKind != null && heldKind.isInstance(proposal)) {
      held.add(proposal);
      call.reply().error(UNKNOWN);
      return;
    }
    if (isReliable || !draw.oneIn(5)) {
      reply(call, decide(proposal).tokens());
      return;
    }
    call.reply().error(UNKNOWN);
    var _ =
        world.spawn(
            "late proposal",
            () -> {
              world.sleep(draw.millis(1, 4000));
              if (!isReliable) {
                decide(proposal);
              }
            });
  }

  private Answer decide(Proposal proposal) {
    Group before = group(proposal.group());
    Answer answer = register.decide(proposal);
    Group after = group(proposal.group());
    try {
      if (after != null && (before == null || before.version() != after.version())) {
        onChange.accept(after);
      }
    } catch (AssertionError broken) {
      // The voter's executor would catch it.
      var _ =
          world.spawn(
              "violation",
              () -> {
                throw broken;
              });
    }
    return answer;
  }

  private static void reply(Call call, List<String> tokens) {
    call.reply().array(tokens.size());
    tokens.forEach(call.reply()::bulk);
  }
}
