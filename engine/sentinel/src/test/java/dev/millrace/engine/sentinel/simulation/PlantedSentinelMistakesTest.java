package dev.millrace.engine.sentinel.simulation;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_long;
import static java.lang.constant.ConstantDescs.CD_void;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.millrace.engine.simulation.scenario.MutatingLoader;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replaces one method of Sentinel at a time, and requires that a default seed finds it. */
@Tag("long")
class PlantedSentinelMistakesTest {
  private static final String WATCH = "engine.sentinel.watch.";
  private static final String STATE_FILE = "engine.statefile.StateFileWriter";

  @Test
  void shouldFindARenameThatIsNotFsynced() throws ReflectiveOperationException {
    assertFinds(
        "before it is on disk",
        "aof.files.WholeFile",
        "replace",
        code -> {
          // Files.move(temporary, file, REPLACE_EXISTING);
          ClassDesc path = ClassDesc.of("java.nio.file.Path");
          ClassDesc option = ClassDesc.of("java.nio.file.CopyOption");
          ClassDesc standard = ClassDesc.of("java.nio.file.StandardCopyOption");
          code.aload(1).aload(0).iconst_1().anewarray(option);
          code.dup().iconst_0().getstatic(standard, "REPLACE_EXISTING", standard).aastore();
          code.invokestatic(
              ClassDesc.of("java.nio.file.Files"),
              "move",
              MethodTypeDesc.of(path, path, path, option.arrayType()));
          code.return_();
        });
  }

  @Test
  void shouldFindAVoteThatIsSentBeforeItIsSaved() throws ReflectiveOperationException {
    assertFinds(
        "uses leader-epoch",
        STATE_FILE,
        "save",
        code -> {
          // then.accept(null);
          ClassDesc consumer = ClassDesc.of(Consumer.class.getName());
          code.aload(3).aconst_null();
          code.invokeinterface(consumer, "accept", MethodTypeDesc.of(CD_void, CD_Object)).return_();
        });
  }

  @Test
  void shouldFindAVoteForEveryCandidate() throws ReflectiveOperationException {
    assertFinds(
        "votes twice",
        WATCH + "Votes",
        "cast",
        code -> {
          // master.vote = new Vote(leader, epoch); master.voteChange = stateFile.changed();
          ClassDesc vote = type(WATCH + "Vote");
          code.aload(1).new_(vote).dup().aload(4).lload(2);
          code.invokespecial(vote, "<init>", MethodTypeDesc.of(CD_void, CD_String, CD_long));
          code.putfield(type(WATCH + "Master"), "vote", vote);
          code.aload(1).aload(0).getfield(type(WATCH + "Votes"), "stateFile", type(STATE_FILE));
          code.invokevirtual(type(STATE_FILE), "changed", MethodTypeDesc.of(CD_long));
          code.putfield(type(WATCH + "Master"), "voteChange", CD_long).return_();
        });
  }

  @Test
  void shouldFindALeaderWithoutAMajority() throws ReflectiveOperationException {
    assertFinds("too few votes", WATCH + "Votes", "votesNeeded", code -> code.iconst_1().ireturn());
  }

  @Test
  void shouldFindThatEveryReplyCountsAsDown() throws ReflectiveOperationException {
    assertFinds(
        "without a quorum",
        WATCH + "Inquiry",
        "onReply",
        code -> {
          // peer.repliedAt = peer.askedAt; peer.seesMasterDown = true;
          ClassDesc peer = type(WATCH + "Peer");
          code.aload(1)
              .dup()
              .getfield(peer, "askedAt", CD_long)
              .putfield(peer, "repliedAt", CD_long);
          code.aload(1).iconst_1().putfield(peer, "seesMasterDown", CD_boolean).return_();
        });
  }

  @Test
  void shouldFindServersThatAreNeverReconfigured() throws ReflectiveOperationException {
    assertFinds(
        "No agreement", WATCH + "InstanceCommands", "follow", code -> code.iconst_1().ireturn());
  }

  private static ClassDesc type(String name) {
    return ClassDesc.of("dev.millrace." + name);
  }

  private static void assertFinds(
      String failure, String className, String method, Consumer<CodeBuilder> body)
      throws ReflectiveOperationException {
    LongConsumer mutated =
        new MutatingLoader(List.of(new MutatingLoader.Mutation(className, method, body)))
            .loadClass(StockServersSimulationTest.class.getName())
            .asSubclass(LongConsumer.class)
            .getConstructor()
            .newInstance();
    OptionalLong seed =
        StockServersSimulationTest.defaultSeeds()
            .filter(each ->
                String.valueOf(catchThrowable(() -> mutated.accept(each))).contains(failure))
            .findFirst();
    assertThat(seed).as("a seed that finds the mistake").isPresent();
    System.out.println(method + ": seed " + seed.getAsLong());
  }
}
