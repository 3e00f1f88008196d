package dev.millrace.engine.pipeline;

import dev.millrace.engine.protocol.Request;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Maps unknown commands to the features that Millrace deliberately omits, such as search. */
public final class AbsentFeatures {

  private static final Set<String> VECTOR_SETS =
      Set.of(
          "vadd",
          "vrem",
          "vsetattr",
          "vsim",
          "vcard",
          "vdim",
          "vemb",
          "vgetattr",
          "vinfo",
          "vlinks",
          "vrandmember",
          "vismember",
          "vrange");
  private static final Set<String> ARRAYS =
      Set.of(
          "arset",
          "armset",
          "arinsert",
          "arring",
          "arseek",
          "ardel",
          "ardelrange",
          "arget",
          "armget",
          "argetrange",
          "argrep",
          "arscan",
          "arop",
          "arcount",
          "arlen",
          "arnext",
          "arlastitems",
          "arinfo");

  private static final Set<String> PATH_HASH_WRITES =
      Set.of("phset", "phmset", "phdel", "phdelprefix");

  // Ordinary commands use the keys of these two features, so none of their writes can be skipped.
  private static final Set<String> BITMAP_WRITES = Set.of("bitconvert", "bitroarop");
  private static final Set<String> MEMBER_EXPIRY_WRITES =
      Set.of("saddex", "sexpire", "sexpireat", "spersist", "spexpire", "spexpireat");

  /**
   * The search commands that leave the indexed hashes and documents unchanged. FT.ADD, FT.DEL and
   * FT.DROP are not listed, because they modify those keys.
   */
  private static final Set<String> INDEX_COMMANDS =
      Set.of(
          "ft.create",
          "ft._createifnx",
          "ft.alter",
          "ft._alterifnx",
          "ft.aliasadd",
          "ft._aliasaddifnx",
          "ft.aliasupdate",
          "ft.aliasdel",
          "ft._aliasdelifx",
          "ft.dictadd",
          "ft.dictdel",
          "ft.synupdate",
          "ft._restoreifnx",
          "ft.internal_update",
          "ft.sugadd",
          "ft.sugdel");

  private static final Set<String> INDEX_DROPS = Set.of("ft.dropindex", "ft._dropindexifx");
  private static final Set<String> DROPS_WITH_KEYS = Set.of("ft.drop", "ft._dropifx");
  private static final Set<String> KEEP_KEYS = Set.of("keepdocs", "_forcekeepdocs");
  private static final int NAME_BYTES_MAX = 64;

  private AbsentFeatures() {}

  /**
   * Decides whether an unsupported command is safe to skip. Returns the name of its feature, such
   * as "vector sets", or null if skipping is unsafe.
   *
   * <p>Skipping is safe if the command is known to modify only that feature's own data. A command
   * of an unknown module is never skipped, because it could write any key.
   */
  public static @Nullable String ofSkippable(Request request) {
    if (request.command() != null || request.argc() <= keyArgument(request)) {
      return null;
    }
    String name = publicName(request.text(0, NAME_BYTES_MAX));
    if (INDEX_DROPS.contains(name) || DROPS_WITH_KEYS.contains(name)) {
      // Dropping a search index can also delete the indexed keys. Only a drop that keeps the keys
      // is safe to skip. A master propagates that safe form even when it deletes the keys, because
      // it sends a separate DEL for each key.
      boolean keepsKeys =
          request.argc() == 2
              ? INDEX_DROPS.contains(name)
              : KEEP_KEYS.contains(request.text(2, NAME_BYTES_MAX).toLowerCase(Locale.ROOT));
      return keepsKeys ? of(name) : null;
    }
    if (BITMAP_WRITES.contains(name) || MEMBER_EXPIRY_WRITES.contains(name)) {
      return null;
    }
    return name.startsWith("ft.") && !INDEX_COMMANDS.contains(name) ? null : of(name);
  }

  /** The index of the argument that names the key or index which a feature's command writes. */
  public static int keyArgument(Request request) {
    String name = publicName(request.text(0, NAME_BYTES_MAX));
    return name.equals("bless") || name.equals("bitroarop") ? 2 : 1;
  }

  /**
   * Converts a command name to lower case, and removes the leading underscore from an internal
   * search command such as _FT.ALIASUPDATE. Redis 8 propagates search commands under these internal
   * names.
   */
  private static String publicName(String command) {
    String name = command.toLowerCase(Locale.ROOT);
    return name.startsWith("_ft.") ? name.substring(1) : name;
  }

  /** Returns the unsupported feature that the named command belongs to, or null. */
  public static @Nullable String of(String command) {
    String name = publicName(command);
    if (name.startsWith("ft.")) {
      return "search";
    }
    if (VECTOR_SETS.contains(name)) {
      return "vector sets";
    }
    if (PATH_HASH_WRITES.contains(name)) {
      return "Path Hashes";
    }
    if (BITMAP_WRITES.contains(name)) {
      return "roaring bitmaps";
    }
    if (MEMBER_EXPIRY_WRITES.contains(name)) {
      return "sets with expiring members";
    }
    if (name.equals("bless")) {
      return "BLESS marks";
    }
    return ARRAYS.contains(name) ? "arrays" : null;
  }
}
