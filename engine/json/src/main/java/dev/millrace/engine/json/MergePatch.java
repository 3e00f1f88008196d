package dev.millrace.engine.json;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.document.Order;
import dev.millrace.engine.json.text.Text;

/**
 * Plans the edits of a JSON Merge Patch (RFC 7396).
 *
 * <p>Owned by: executor thread.
 */
final class MergePatch {
  private static final CommandError OVERLAP =
      new CommandError(
          "ERR the patch would be merged twice into a value that is inside another match");

  private final Workspace work;
  private final Commit commit;
  private final Document document;
  private final Document patch;
  private final Text values;

  MergePatch(Workspace work, Commit commit) {
    this.work = work;
    this.commit = commit;
    this.document = work.document;
    this.values = work.values;
    this.patch = new Document(work.budget);
  }

  /** Merges the parsed value into every match. */
  void plan() {
    // Read the patch from a copy, because the values buffer may be reallocated as it grows.
    work.scratch.append(values, 0, values.length());
    patch.open(work.scratch.address(), work.scratch.length());
    work.budget.allowFor(patch.length());
    commit.sortMatches();
    Order sorted = commit.sorted;
    for (int rank = 0; rank < sorted.count(); rank++) {
      if (rank == 0 || sorted.position(rank) != sorted.position(rank - 1)) {
        mergeMatch(sorted.index(rank));
      }
    }
  }

  private void mergeMatch(int match) {
    work.checkDepth(work.matches.depth(match));
    merge(work.matches.node(match), 0);
  }

  private void merge(int node, int change) {
    int target = work.matches.valueOf(node);
    if (patch.kind(change) != Kind.OBJECT || document.kind(target) != Kind.OBJECT) {
      int from = values.length();
      appendWithoutNulls(change);
      work.set(node, from, values.length());
      return;
    }
    int closer = Document.NONE;
    for (int name = patch.firstChild(change); name != Document.NONE; ) {
      int value = patch.memberValue(name);
      int member = document.member(target, patch.address(name), value - name);
      int old = member + value - name;
      if (patch.kind(value) == Kind.NULL) {
        if (member != Document.NONE) {
          work.edits.remove(member, document.end(old));
          work.changes.add(Changes.Action.DELETE, work.matches.addNode(node, member, old));
        }
      } else if (member == Document.NONE) {
        closer = closer == Document.NONE ? document.end(target) - 1 : closer;
        int from = values.length();
        values.append(',');
        patch.copy(name, value, values);
        appendWithoutNulls(value);
        work.addMember(node, closer, from);
      } else if (commit.sorted.contains(old)) {
        throw OVERLAP;
      } else {
        merge(work.matches.addNode(node, member, old), value);
      }
      name = patch.nextChild(value);
    }
  }

  /**
   * Appends a value from the patch, leaving out object members that are null. This is the result of
   * a merge if the target is missing or is not an object.
   */
  private void appendWithoutNulls(int change) {
    if (patch.kind(change) != Kind.OBJECT) {
      patch.copy(change, values);
      return;
    }
    values.append('{');
    int empty = values.length();
    for (int name = patch.firstChild(change); name != Document.NONE; ) {
      int value = patch.memberValue(name);
      if (patch.kind(value) != Kind.NULL) {
        values.append(values.length() == empty ? "" : ",");
        patch.copy(name, value, values);
        appendWithoutNulls(value);
      }
      name = patch.nextChild(value);
    }
    values.append('}');
  }
}
