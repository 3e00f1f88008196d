package dev.millrace.tools.store;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Makes a tool that root runs write as the owner of the directory that it writes into.
 *
 * <p>The kernel then gives each new file to the owner, and refuses a write through a link to a
 * place where the owner may not write. A {@code chown} afterwards would do neither after a crash or
 * against a link. Root keeps its right to read everything, such as a password file.
 *
 * <p>Threads: the change applies to the calling thread, and to those that it starts afterwards.
 */
public final class DirectoryOwner {
  private static final int ROOT = 0;
  private static final int WRITABLE_BY_OTHERS = 0b000_010_010;
  private static final int O_PATH = 0x200000;
  private static final int O_NOFOLLOW =
      "aarch64".equals(System.getProperty("os.arch")) ? 0x8000 : 0x20000;
  private static final int PASSWD_GID = 20;

  // The header of capget(2) is {version, pid}, and its data twice {effective, permitted,
  // inheritable}.
  private static final int CAPABILITY_VERSION = 0x20080522;
  private static final int CAP_DAC_OVERRIDE = 1 << 1;
  private static final int CAP_DAC_READ_SEARCH = 1 << 2;

  private final SystemCall open = SystemCall.returningInt("open");
  private final SystemCall close = SystemCall.returningInt("close");
  private final SystemCall chown = SystemCall.returningInt("chown");
  private final int user;
  private final int group;
  private boolean sawLink;

  private DirectoryOwner(int user, int group) {
    this.user = user;
    this.group = group == ROOT ? primaryGroup(user) : group;
  }

  /**
   * Continues as the owner of a directory, or of its nearest parent if it does not exist yet. Does
   * nothing unless root runs the tool and another user is that owner.
   *
   * @param isOurs selects the entries that the tool changes. What root has left in them goes to the
   *     owner, who could not change it otherwise.
   */
  public static void become(Path directory, Predicate<String> isOurs) throws IOException {
    if (SystemCall.returningInt("geteuid").call(0) != ROOT) {
      return;
    }
    Map<String, Object> found = attributesOfOwner(directory.toAbsolutePath());
    if (number(found, "uid") != ROOT) {
      DirectoryOwner owner = new DirectoryOwner(number(found, "uid"), number(found, "gid"));
      owner.sawLink = Boolean.TRUE.equals(found.get("isSymbolicLink"));
      owner.pinned(
          directory.resolve("."),
          pinned -> {
            if (Files.getAttribute(pinned, "unix:uid").equals(owner.user)) {
              owner.adoptEntries(pinned, isOurs);
            }
          });
      owner.switchUser();
    }
  }

  /**
   * As {@link #become} for the directory that holds an AOF. If the AOF belongs to a third user, as
   * in a shared volume, that user counts.
   */
  public static void becomeForAof(Path aof, Predicate<String> isOurs) throws IOException {
    Path data = aof.toAbsolutePath().resolveSibling(".");
    int user = number(attributesOfOwner(aof.toAbsolutePath()), "uid");
    if (user == ROOT || user == number(attributesOfOwner(data), "uid")) {
      become(data, isOurs);
    } else {
      become(aof, _ -> true);
    }
  }

  /** Whether only root can create files in a directory. */
  public static boolean isRootsAlone(Path directory) throws IOException {
    Map<String, Object> found = attributesOfOwner(directory.toAbsolutePath());
    return number(found, "uid") == ROOT && (number(found, "mode") & WRITABLE_BY_OTHERS) == 0;
  }

  /** Stops at a link of another user than the operator, because that user chose its target. */
  private static Map<String, Object> attributesOfOwner(Path absolute) throws IOException {
    Path existing = absolute.getRoot();
    for (Path name : absolute) {
      Path next = existing.resolve(name);
      if (Files.isSymbolicLink(next)) {
        Map<String, Object> link = Files.readAttributes(next, "unix:*", NOFOLLOW_LINKS);
        int user = number(link, "uid");
        if (user != ROOT && !Integer.toUnsignedString(user).equals(System.getenv("SUDO_UID"))) {
          return link;
        }
      }
      if (!Files.exists(next)) {
        break;
      }
      existing = next;
    }
    return Files.readAttributes(existing, "unix:*");
  }

  private void adoptEntries(Path directory, Predicate<String> isOurs) throws IOException {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        if (isOurs.test(String.valueOf(entry.getFileName()))) {
          pinned(entry, this::adopt);
        }
      }
    }
  }

  private void adopt(Path file) throws IOException {
    Map<String, Object> attributes = Files.readAttributes(file, "unix:*");
    boolean isRoots = number(attributes, "uid") == ROOT;
    boolean isDirectory = Files.isDirectory(file);
    if (!isDirectory
        && (!Files.isRegularFile(file) || (isRoots && number(attributes, "nlink") > 1))) {
      sawLink = true;
    } else if (isRoots) {
      try (Arena arena = Arena.ofConfined()) {
        // If this fails, the tool reports the file when it needs to change it.
        chown.call(arena.allocateFrom(file.toString()).address(), user, group);
      }
    }
    if (isDirectory) {
      adoptEntries(file, _ -> true);
    }
  }

  private interface FileAction {
    void run(Path file) throws IOException;
  }

  /** Acts on a file, if it exists, by a path that the owner cannot redirect meanwhile. */
  private void pinned(Path file, FileAction action) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long descriptor =
          open.call(arena.allocateFrom(file.toString()).address(), O_PATH | O_NOFOLLOW);
      if (descriptor >= 0) {
        try {
          action.run(Path.of("/proc/self/fd/" + descriptor));
        } finally {
          close.call(descriptor);
        }
      }
    }
  }

  /** Root without capabilities, as in a hardened container, stays as it is. */
  private void switchUser() {
    SystemCall.returningInt("setgroups").call(0, 0);
    SystemCall.returningInt("setfsgid").call(group);
    SystemCall.returningInt("setfsuid").call(user);
    try (Arena arena = Arena.ofConfined()) {
      long header = arena.allocateFrom(JAVA_INT, CAPABILITY_VERSION, 0).address();
      MemorySegment sets = arena.allocate(JAVA_INT, 6);
      SystemCall.returningInt("capget").call(header, sets.address());
      int permitted = sets.getAtIndex(JAVA_INT, 1);
      // By default, root in a container reads by the capability that also allows any write.
      int reading =
          (permitted & CAP_DAC_READ_SEARCH) != 0 || sawLink
              ? CAP_DAC_READ_SEARCH
              : CAP_DAC_OVERRIDE;
      sets.setAtIndex(JAVA_INT, 0, sets.getAtIndex(JAVA_INT, 0) | (reading & permitted));
      SystemCall.returningInt("capset").call(header, sets.address());
    }
  }

  /** Replaces root's group, which {@code chown USER} leaves, and whose rights the owner lacks. */
  private static int primaryGroup(int user) {
    long entry = SystemCall.returningLong("getpwuid").call(user);
    return entry == 0
        ? user
        : MemorySegment.ofAddress(entry + PASSWD_GID).reinterpret(Integer.BYTES).get(JAVA_INT, 0);
  }

  private static int number(Map<String, Object> attributes, String name) {
    return (int) Objects.requireNonNull(attributes.get(name));
  }
}
