package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * The Ratis state machine around the {@link Register}: applies the Raft log and takes snapshots.
 *
 * <p>Threads: Ratis's own, one at a time; any thread may read {@link #register} and {@link
 * #deploymentId}.
 */
final class RegisterMachine extends BaseStateMachine {
  private static final String SEPARATOR = " ";

  private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
  private final Register register = new Register();
  private final Listener listener;
  private volatile String deploymentId = Deployment.NO_ID;
  private @Nullable DeploymentIdFile idFile;
  private volatile @Nullable ReplicaOf owner;

  /** Receives the events that the voter must act on. */
  interface Listener {
    /** Called when a group's leader or membership has changed. */
    void changed(String name, Group before, Group now);

    /** Called when the Raft log cannot be written. Ratis does not recover from this failure. */
    void failed(String reason);
  }

  /** Creates a state machine with no groups. */
  RegisterMachine(Listener listener) {
    this.listener = listener;
  }

  /** Names the voter whose Raft log this is. Call before Ratis starts. */
  void belongsTo(ReplicaOf self) {
    owner = self;
  }

  Register register() {
    return register;
  }

  String deploymentId() {
    return deploymentId;
  }

  /**
   * Stores the deployment ID if this log entry or snapshot line has one. An existing ID is never
   * replaced.
   */
  private void takeDeploymentId(String line) throws IOException {
    String id = DeploymentIdFile.idIn(line);
    if (id != null && deploymentId.equals(Deployment.NO_ID)) {
      Objects.requireNonNull(idFile).write(id);
      deploymentId = id;
    }
  }

  /** Encodes a proposal as a Raft log entry. */
  static Message message(Proposal proposal) {
    return Message.valueOf(String.join(SEPARATOR, proposal.tokens()));
  }

  /** Decodes the state machine's reply to a proposal. */
  static Answer answer(Message message) {
    return Answer.of(tokens(message.getContent().toStringUtf8()));
  }

  private static List<String> tokens(String text) {
    return List.of(text.split(SEPARATOR, -1));
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, group, raftStorage);
    storage.init(raftStorage);
    // Ratis has created the directory just now, or for a new voter only when it is added.
    Path directory = raftStorage.getStorageDir().getRoot().toPath();
    new OwnNameFile(directory).write(Objects.requireNonNull(owner));
    idFile = new DeploymentIdFile(directory);
    deploymentId = idFile.read();
    getLifeCycle().startAndTransition(this::load, IOException.class);
  }

  /**
   * Pauses the state machine so that Ratis can install the leader's snapshot. Ratis may call this
   * repeatedly.
   */
  @Override
  public synchronized void pause() {
    if (getLifeCycle().compareAndTransition(LifeCycle.State.RUNNING, LifeCycle.State.PAUSING)) {
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  /** Loads the snapshot that was installed during the pause. */
  @Override
  public synchronized void reinitialize() throws IOException {
    getLifeCycle().startAndTransition(this::load, IOException.class);
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    listener.failed("cannot write the Raft log: " + cause);
  }

  private void load() throws IOException {
    SingleFileSnapshotInfo latest = storage.loadLatestSnapshot();
    if (latest == null) {
      return;
    }
    File file = latest.getFile().getPath().toFile();
    // A crash between writing the snapshot and its checksum leaves no checksum.
    MD5Hash stored = MD5FileUtil.readStoredMd5ForFile(file);
    if (stored != null && !stored.equals(MD5FileUtil.computeMd5ForFile(file))) {
      throw new IOException(
          "the snapshot "
              + file
              + " is corrupt (checksum mismatch). Delete the votes directory and start the voter"
              + " again: it catches up from the other voters");
    }
    List<String> lines = Files.readAllLines(file.toPath(), StandardCharsets.UTF_8);
    register.restore(lines);
    for (String line : lines) {
      takeDeploymentId(line);
    }
    setLastAppliedTermIndex(latest.getTermIndex());
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return storage;
  }

  @Override
  public long takeSnapshot() throws IOException {
    TermIndex last = getLastAppliedTermIndex();
    List<String> lines = new ArrayList<>(register.lines());
    if (!deploymentId.equals(Deployment.NO_ID)) {
      lines.add(DeploymentIdFile.lineOf(deploymentId));
    }
    File file = storage.getSnapshotFile(last.getTerm(), last.getIndex());
    try (AtomicFileOutputStream out = new AtomicFileOutputStream(file)) {
      for (String line : lines) {
        byte[] bytes = (line + "\n").getBytes(StandardCharsets.UTF_8);
        out.write(bytes, 0, bytes.length);
      }
    }
    MD5Hash hash = MD5FileUtil.computeAndSaveMd5ForFile(file);
    storage.updateLatestSnapshot(
        new SingleFileSnapshotInfo(new FileInfo(file.toPath(), hash), last));
    return last.getIndex();
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    String text = entry.getStateMachineLogEntry().getLogData().toStringUtf8();
    try {
      takeDeploymentId(text);
    } catch (IOException e) {
      listener.failed("cannot write the deployment ID: " + e);
    }
    Proposal proposal = Proposal.of(tokens(text));
    // Refuse an unknown proposal, which may come from a later version.
    Answer answer = proposal == null ? new Answer(false, null) : decide(proposal);
    boolean _ = updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    return CompletableFuture.completedFuture(
        Message.valueOf(String.join(SEPARATOR, answer.tokens())));
  }

  private Answer decide(Proposal proposal) {
    Group before = register.find(proposal.group());
    Answer answer = register.decide(proposal);
    Group now = answer.group();
    if (before != null
        && now != null
        && (now.epoch() != before.epoch() || !now.members().equals(before.members()))) {
      listener.changed(proposal.group(), before, now);
    }
    return answer;
  }
}
