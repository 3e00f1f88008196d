package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.SliceSink;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the streams that a snapshot is saving incrementally. Each large {@link IdTree} of such a
 * stream is saved by an {@link IdTreeWalk}, which this class notifies of every change to the tree.
 *
 * <p>Trees are identified by their address. The stream is neither defragmented nor freed during the
 * save, and any other move of a tree must be reported with {@link #moved}.
 *
 * <p>Owned by: executor thread.
 */
final class StreamWalks {
  final SlabAllocator memory;

  // The snapshot needs its own tree cursors, because it can run in the middle of a command.
  final IdTree blocks;
  final IdTree notes;

  private final Map<Long, IdTreeWalk> trees = new HashMap<>();

  /** For each stream being saved, the actions to run when the save ends. */
  private final Map<Long, List<Runnable>> streams = new HashMap<>();

  StreamWalks(SlabAllocator memory) {
    this.memory = memory;
    this.blocks = new IdTree(memory);
    this.notes = new IdTree(memory);
  }

  /** Starts a snapshot of one non-empty tree. */
  Walk startTree(long state, SliceSink to, IdTreeWalk.BlockWriter writer) {
    IdTreeWalk walk = new IdTreeWalk(this, state, to, writer);
    trees.put(state, walk);
    return walk;
  }

  void ended(long state, IdTreeWalk walk) {
    trees.remove(state, walk);
  }

  /** Marks the stream as being saved until the returned {@link Walk} finishes or is cancelled. */
  Walk startStream(long stream, Walk treeWalks) {
    List<Runnable> waiting = new ArrayList<>();
    streams.put(stream, waiting);
    return new Walk() {
      @Override
      public boolean advance(int effort) {
        boolean more = treeWalks.advance(effort);
        if (!more) {
          cancel();
        }
        return more;
      }

      @Override
      public void cancel() {
        treeWalks.cancel();
        if (streams.remove(stream) != null) {
          waiting.forEach(Runnable::run);
        }
      }
    };
  }

  boolean isBeingSaved(long stream) {
    return !streams.isEmpty() && streams.containsKey(stream);
  }

  /** Runs an action when the stream's save ends, or immediately if it is not being saved. */
  void whenSaved(long stream, Runnable action) {
    List<Runnable> waiting = streams.get(stream);
    if (waiting == null) {
      action.run();
    } else {
      waiting.add(action);
    }
  }

  // The methods below notify a running snapshot of changes to an IdTree. In each method, "state" is
  // the address of that tree.

  void added(long state, long block) {
    IdTreeWalk walk = of(state);
    if (walk != null) {
      walk.added(block);
    }
  }

  /** Call before modifying or removing a pending entry. */
  void aboutToChangePending(long state, long pending) {
    IdTreeWalk walk = of(state);
    if (walk != null) {
      walk.copy(pending, StreamPending.BYTES);
    }
  }

  /** Call before modifying a stream node. */
  void aboutToChangeNode(long state, long node) {
    IdTreeWalk walk = of(state);
    if (walk != null) {
      walk.saveNow(node);
    }
  }

  /** Frees a removed node. If the snapshot still needs the node, it is freed after being saved. */
  void freeNode(long state, long node) {
    IdTreeWalk walk = of(state);
    if (walk == null || !walk.adopt(node)) {
      memory.free(node);
    }
  }

  void moved(long state, long newState) {
    IdTreeWalk walk = trees.remove(state);
    if (walk != null) {
      walk.movedTo(newState);
      trees.put(newState, walk);
    }
  }

  private @Nullable IdTreeWalk of(long state) {
    return trees.isEmpty() ? null : trees.get(state);
  }
}
