package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import org.jspecify.annotations.Nullable;

/**
 * Node management for {@link Quicklist}: allocating, moving, linking and freeing nodes, regardless
 * of their content.
 *
 * <p>Owned by: executor thread.
 */
abstract class QuicklistChain {
  private static final int SHRINK_FROM_BYTES = 512;

  final SlabAllocator memory;

  long head;
  long tail;
  long nodes;

  /**
   * The address of the node at which defragmentation resumes, or 0. It is saved in the list's
   * state, and updated when the node moves. An address is used because finding a node by index
   * would take O(n) at every step.
   */
  long bookmark;

  /** The snapshot that is being taken of this list, or null if there is none. */
  @Nullable QuicklistWalk walk;

  /** Unlinked nodes waiting to be freed, chained by their next pointers; 0 if none. */
  private long detached;

  private long detachedNodes;

  QuicklistChain(SlabAllocator memory) {
    this.memory = memory;
  }

  /** Call before a node is modified or freed, so that a running snapshot gets the old content. */
  final void aboutToChange(long node) {
    if (walk != null) {
      walk.before(node);
    }
  }

  final int walkVersion() {
    return walk == null ? 0 : walk.version();
  }

  /** Number of nodes. */
  public long nodes() {
    return nodes;
  }

  /** Returns the first node, or 0 if the list is empty. Used to save the list node by node. */
  public long head() {
    return head;
  }

  /** Allocated size of all nodes, extrapolated from at most {@code nodesMax} of them. */
  public long memoryBytes(int nodesMax) {
    long bytes = 0;
    long seen = 0;
    for (long node = head; node != 0 && seen < nodesMax; node = QuicklistNode.next(node)) {
      bytes += memory.accountedBytesOf(node);
      seen++;
    }
    return seen == nodes ? bytes : (long) ((double) bytes / seen * nodes);
  }

  /**
   * Frees up to {@code nodesMax} nodes.
   *
   * @return whether more remain
   */
  public boolean freeSome(int nodesMax) {
    for (int i = 0; i < nodesMax && head != 0; i++) {
      long node = head;
      aboutToChange(node);
      head = QuicklistNode.next(node);
      nodes--;
      memory.free(node);
    }
    return head != 0;
  }

  /**
   * Defragments one node.
   *
   * @param first true to start at the head, false to resume after the previous step
   * @return whether more nodes follow
   */
  public boolean compact(boolean first, BlockMover mover) {
    long node = first ? head : bookmark;
    if (node != 0) {
      bookmark = QuicklistNode.next(node);
      if (mover.shouldMove(node)) {
        moved(node, mover.move(node));
      }
    }
    return bookmark != 0;
  }

  // Removing nodes now and freeing them later

  final void detach(long first, long last, long count) {
    // The nodes before and after the removed range are about to get new links. A running snapshot
    // relies on the original links, so let it save those two nodes first.
    aboutToChange(QuicklistNode.previous(first));
    aboutToChange(QuicklistNode.next(last));
    bridge(QuicklistNode.previous(first), QuicklistNode.next(last));
    nodes -= count;
    // Reset the defragmentation position, which may point to a detached node.
    bookmark = 0;
    QuicklistNode.next(last, detached);
    detached = first;
    detachedNodes += count;
  }

  /** Whether {@link Quicklist#removeRange} has detached nodes that still need to be freed. */
  public boolean hasDetached() {
    return detached != 0;
  }

  public long detachedNodes() {
    return detachedNodes;
  }

  /** Frees the detached nodes synchronously. */
  public void freeDetached() {
    while (detached != 0) {
      long node = detached;
      aboutToChange(node);
      detached = QuicklistNode.next(node);
      memory.free(node);
    }
    detachedNodes = 0;
  }

  /**
   * Stores the detached nodes as a separate list, so that they can be freed lazily. The only valid
   * operation on that list is {@link #freeSome}.
   */
  public void storeDetached(long state) {
    Memory.putLong(state + Quicklist.HEAD, detached);
    Memory.putLong(state + Quicklist.TAIL, 0);
    Memory.putLong(state + Quicklist.LENGTH, 0);
    Memory.putLong(state + Quicklist.NODES, detachedNodes);
    Memory.putLong(state + Quicklist.BOOKMARK, 0);
    Memory.putLong(state + Quicklist.WALK, walkVersion());
    detached = 0;
    detachedNodes = 0;
  }

  // Nodes

  /** Allocates a node with an empty listpack and {@code needed} spare bytes. */
  final long packed(int needed) {
    long node = memory.allocate(QuicklistNode.HEADER_BYTES + Listpack.EMPTY_BYTES + (long) needed);
    QuicklistNode.setPacked(node);
    Listpack.create(QuicklistNode.content(node));
    return node;
  }

  final long plain(long address, int bytes) {
    long node = memory.allocate(QuicklistNode.HEADER_BYTES + (long) bytes);
    QuicklistNode.setPlain(node, bytes);
    Staging.copy(address, QuicklistNode.content(node), bytes);
    return node;
  }

  /** Returns an unlinked copy of a node, without spare capacity. */
  final long copyOfNode(long from) {
    long bytes = QuicklistNode.contentBytes(from);
    long node = memory.allocate(QuicklistNode.HEADER_BYTES + bytes);
    if (QuicklistNode.isPlain(from)) {
      QuicklistNode.setPlain(node, bytes);
    } else {
      QuicklistNode.setPacked(node);
    }
    Memory.copy(QuicklistNode.content(from), QuicklistNode.content(node), bytes);
    return node;
  }

  /** Returns the minimum size of a node after its content has grown by {@code growth} bytes. */
  private static long needed(long node, int growth) {
    return QuicklistNode.HEADER_BYTES + QuicklistNode.contentBytes(node) + growth;
  }

  /**
   * Reserves {@code growth} bytes after a node's listpack.
   *
   * @return the node, which may have moved
   */
  final long reserve(long node, int growth) {
    aboutToChange(node);
    long needed = needed(node, growth);
    long usable = memory.usableBytes(node);
    if (needed + QuicklistNode.gap(node) <= usable) {
      return node;
    }
    QuicklistNode.gap(node, 0);
    return needed <= usable ? node : moved(node, memory.reallocate(node, needed));
  }

  /**
   * Like {@link #reserve}, but allocates extra space for later appends.
   *
   * @param bytesMax the listpack size beyond which no extra space is added
   */
  final long reserveAhead(long node, int growth, int bytesMax) {
    aboutToChange(node);
    long needed = needed(node, growth);
    long usable = memory.usableBytes(node);
    if (needed + QuicklistNode.gap(node) <= usable) {
      return node;
    }
    if (needed > usable) {
      QuicklistNode.gap(node, 0);
      return grow(node, needed, bytesMax);
    }
    // If this is the list's only node, it can grow at both ends. In that case, leave half of the
    // spare space before the listpack.
    QuicklistNode.gap(node, QuicklistNode.previous(node) == 0 ? (usable - needed) / 2 : 0);
    return node;
  }

  /**
   * Like {@link #reserveAhead}, but puts the free space in front of the listpack, for prepending.
   */
  final long reserveBefore(long node, int growth, int bytesMax) {
    aboutToChange(node);
    if (QuicklistNode.gap(node) >= growth) {
      return node;
    }
    long needed = needed(node, growth);
    long grown = node;
    if (needed > memory.usableBytes(node)) {
      QuicklistNode.gap(node, 0);
      grown = grow(node, needed, bytesMax);
    }
    long spare = memory.usableBytes(grown) - needed;
    QuicklistNode.gap(grown, growth + (QuicklistNode.next(grown) == 0 ? spare / 2 : spare));
    return grown;
  }

  private long grow(long node, long needed, int bytesMax) {
    long limit = QuicklistNode.HEADER_BYTES + (long) bytesMax;
    return moved(
        node, memory.reallocate(node, Math.max(needed, Math.min(needed + needed / 4, limit))));
  }

  /** Shrinks a half-empty node; returns the node, which may have moved. */
  final long shrink(long node) {
    long usable = memory.usableBytes(node);
    long needed = needed(node, 0);
    if (usable < SHRINK_FROM_BYTES || needed > usable / 2) {
      return node;
    }
    QuicklistNode.gap(node, 0);
    return moved(node, memory.reallocate(node, needed));
  }

  /** Updates all references to a node that has moved. */
  private long moved(long from, long node) {
    if (walk != null) {
      walk.moved(from, node);
    }
    if (bookmark == from) {
      bookmark = node;
    }
    long previous = QuicklistNode.previous(node);
    long next = QuicklistNode.next(node);
    bridge(previous, node);
    bridge(node, next);
    return node;
  }

  /** Links two nodes. If one is 0, the other becomes the head or tail. */
  private void bridge(long left, long right) {
    if (left == 0) {
      head = right;
    } else {
      QuicklistNode.next(left, right);
    }
    if (right == 0) {
      tail = left;
    } else {
      QuicklistNode.previous(right, left);
    }
  }

  /** Inserts a node between two adjacent nodes; 0 denotes an end of the list. */
  final void link(long node, long left, long right) {
    QuicklistNode.mark(node, walkVersion());
    if (left != 0 && right != 0) {
      // Let a running snapshot save the left node before its next pointer changes. Otherwise the
      // snapshot would follow that pointer to the new node.
      aboutToChange(left);
    }
    bridge(left, node);
    bridge(node, right);
    nodes++;
  }

  final void free(long node) {
    aboutToChange(node);
    if (bookmark == node) {
      bookmark = QuicklistNode.next(node);
    }
    bridge(QuicklistNode.previous(node), QuicklistNode.next(node));
    nodes--;
    memory.free(node);
  }
}
