package dev.millrace.tools.aof;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the deployment that a backup belongs to. This record is stored in the file {@code
 * deployment} at the root of the backup, in a directory or a bucket. Millrace 0.2.0 ignores that
 * file.
 *
 * <pre>
 *   since MILLIS
 *   name NAME        if it has one
 *   address TEXT     any number
 *   former ID        any number
 * </pre>
 *
 * @param sinceMillis when this deployment became the backup's owner
 * @param name the value of {@code --deployment}; empty if the addresses identify the deployment
 * @param addresses the server addresses given to the backup processes; those of the last one are at
 *     the end
 * @param formerIds the previous owner's replication or node IDs, which let it reclaim the backup.
 *     They are recorded when a server with apparently unrelated data takes the backup over
 */
public record BackupOwner(
    long sinceMillis, String name, List<String> addresses, List<String> formerIds) {
  /** The name of the file or object that records the backup's owner. */
  public static final String FILE = "deployment";

  private static final int ADDRESSES_MAX = 100;

  /** Reads a backup's owner; null if none is recorded. */
  public static @Nullable BackupOwner of(Location location) throws IOException {
    String text = location.text(FILE);
    if (text == null) {
      return null;
    }
    List<String> since = values(text, "since");
    List<String> addresses = values(text, "address");
    if (since.size() != 1 || !since.getFirst().matches("\\d{1,15}") || addresses.isEmpty()) {
      throw new IOException(
          location.address()
              + "/"
              + FILE
              + " is corrupt. Delete it, and restart `millrace backup`");
    }
    return new BackupOwner(
        Long.parseLong(since.getFirst()),
        String.join("", values(text, "name")),
        addresses,
        values(text, "former"));
  }

  private static List<String> values(String text, String field) {
    return text.lines()
        .filter(line -> line.startsWith(field + " "))
        .map(line -> line.substring(field.length()).strip())
        .toList();
  }

  /** Formats this record as the content of the {@code deployment} file. */
  public String text() {
    StringBuilder text = new StringBuilder("since " + sinceMillis + "\n");
    text.append(name.isEmpty() ? "" : "name " + name + "\n");
    addresses.forEach(address -> text.append("address ").append(address).append('\n'));
    formerIds.forEach(id -> text.append("former ").append(id).append('\n'));
    return text.toString();
  }

  /**
   * The deployment's name or latest address, as used in messages and by {@code
   * --replace-deployment}.
   */
  public String label() {
    return name.isEmpty() ? addresses.getLast() : name;
  }

  /** Whether two deployments have the same name or, if both are unnamed, share an address. */
  public boolean isSameAs(BackupOwner other) {
    return name.equals(other.name) && (!name.isEmpty() || sharesAddressWith(other));
  }

  /** Whether the two deployments have a server address in common. */
  public boolean sharesAddressWith(BackupOwner other) {
    return !Collections.disjoint(addresses, other.addresses);
  }

  /** Returns a copy that has the other record's name and the addresses of both records. */
  public BackupOwner alsoKnownAs(BackupOwner other) {
    List<String> all =
        Stream.concat(
                addresses.stream().filter(old -> !other.addresses.contains(old)),
                other.addresses.stream())
            .distinct()
            .toList();
    return new BackupOwner(
        sinceMillis,
        other.name,
        all.subList(Math.max(0, all.size() - ADDRESSES_MAX), all.size()),
        formerIds);
  }

  /** Returns a copy with the given {@link #formerIds}. */
  public BackupOwner withFormerIds(List<String> ids) {
    return new BackupOwner(sinceMillis, name, addresses, ids);
  }
}
