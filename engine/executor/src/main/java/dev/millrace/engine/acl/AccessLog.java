package dev.millrace.engine.acl;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Recent denials for ACL LOG, newest first. A denial that repeats within a minute increments the
 * existing entry's count. The length is limited by {@code acllog-max-len} (law L7).
 *
 * <p>Owned by: executor thread.
 */
final class AccessLog {
  private static final long GROUPED_MILLIS = 60_000;
  private static final int GROUPING_SCAN_MAX = 10;

  /** One entry of ACL LOG. */
  static final class Entry {
    final Denial reason;
    final String context;
    final String object;
    final String user;
    long count = 1;
    long id;
    long createdMillis;
    long millis;
    String client;

    Entry(Denial reason, String context, String object, String user, long millis, String client) {
      this.reason = reason;
      this.context = context;
      this.object = object;
      this.user = user;
      this.millis = millis;
      this.createdMillis = millis;
      this.client = client;
    }

    boolean matches(Entry other) {
      return reason == other.reason
          && context.equals(other.context)
          && Math.abs(millis - other.millis) <= GROUPED_MILLIS
          && object.equals(other.object)
          && user.equals(other.user);
    }
  }

  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private final LongSupplier lengthMax;
  private final Map<Denial, Long> totals = new EnumMap<>(Denial.class);
  private long nextId;

  AccessLog(LongSupplier lengthMax) {
    this.lengthMax = lengthMax;
  }

  void add(Entry entry) {
    totals.merge(entry.reason, 1L, Long::sum);
    entry.id = nextId;
    Iterator<Entry> known = entries.iterator();
    for (int i = 0; i < GROUPING_SCAN_MAX && known.hasNext(); i++) {
      Entry before = known.next();
      if (before.matches(entry)) {
        known.remove();
        entry.count += before.count;
        entry.id = before.id;
        entry.createdMillis = before.createdMillis;
        break;
      }
    }
    nextId = Math.max(nextId, entry.id + 1);
    entries.addFirst(entry);
    while (entries.size() > lengthMax.getAsLong()) {
      entries.removeLast();
    }
  }

  /** The newest entries. */
  List<Entry> newest(long count) {
    return new ArrayList<>(entries).subList(0, Math.clamp(count, 0, entries.size()));
  }

  void clear() {
    entries.clear();
  }

  /** The number of denials for each reason, by the name of its INFO field. */
  Map<String, Long> totals() {
    Map<String, Long> fields = new LinkedHashMap<>();
    fields.put("acl_access_denied_auth", totals.getOrDefault(Denial.AUTH, 0L));
    fields.put("acl_access_denied_cmd", totals.getOrDefault(Denial.COMMAND, 0L));
    fields.put("acl_access_denied_key", totals.getOrDefault(Denial.KEY, 0L));
    fields.put("acl_access_denied_channel", totals.getOrDefault(Denial.CHANNEL, 0L));
    return fields;
  }

  void resetTotals() {
    totals.clear();
  }
}
