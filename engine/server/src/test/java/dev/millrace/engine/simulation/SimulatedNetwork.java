package dev.millrace.engine.simulation;

import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Simulates the network between processes, including message latency and partitions. */
public class SimulatedNetwork {
  private static final int MAX_PROCESSES = 64;

  public final Timeline timeline = new Timeline();
  public final SplittableRandom random;
  public final Story story;

  /** The process that is currently executing. */
  @Nullable SimulatedProcess running;

  private final int[][] cuts = new int[MAX_PROCESSES][MAX_PROCESSES];
  private int processes;
  private int latencyBound = 3;

  /** Creates a network with no faults. */
  public SimulatedNetwork(SplittableRandom random, Story story) {
    this.random = random;
    this.story = story;
  }

  /**
   * Registers a new process, and returns its number. The network uses these numbers to track which
   * links are blocked.
   */
  int add() {
    return processes++;
  }

  /** Adds an event of the given process to the trace. */
  public final void trace(SimulatedProcess process, String event) {
    story.add(timeline.now(), process.name, event);
  }

  /** Adds an event to the trace, and attributes it to the process that is currently executing. */
  public final void trace(String event) {
    story.add(timeline.now(), running == null ? "" : running.name, event);
  }

  /** Returns a random latency for the next message. */
  public final int latency() {
    return random.nextInt(latencyBound);
  }

  /** Sets the upper bound of the message latency. */
  public final void slowDown(int bound) {
    latencyBound = bound;
  }

  /**
   * Blocks traffic in one direction. If a link is cut several times, it stays blocked until {@link
   * #heal} has been called as many times.
   */
  public final void cut(SimulatedProcess from, SimulatedProcess to) {
    cuts[from.number][to.number]++;
  }

  /** Undoes one {@link #cut}. */
  public final void heal(SimulatedProcess from, SimulatedProcess to) {
    cuts[from.number][to.number]--;
  }

  /** Whether traffic in this direction is blocked. */
  public final boolean isCut(SimulatedProcess from, SimulatedProcess to) {
    return cuts[from.number][to.number] > 0;
  }
}
