package dev.millrace.engine.command;

import java.util.List;

/**
 * One argument in a command's documentation (COMMAND DOCS).
 *
 * @param name the display name
 * @param type string, integer, double, key, pattern, unix-time, pure-token, oneof or block
 * @param token the keyword that precedes the argument, or empty
 * @param keySpecIndex index of the key spec for a key argument, otherwise -1
 * @param since the version that added the argument, or empty
 * @param flags any of optional, multiple, multiple_token
 * @param parts the nested arguments of a oneof or block
 */
public record Argument(
    String name,
    String type,
    String token,
    int keySpecIndex,
    String since,
    List<String> flags,
    List<Argument> parts) {

  public static Argument of(String name, String type) {
    return new Argument(name, type, "", -1, "", List.of(), List.of());
  }

  public static Argument key(String name) {
    return new Argument(name, "key", "", 0, "", List.of(), List.of());
  }

  /** Creates a key argument that refers to the key spec at the given index. */
  public static Argument key(String name, int keySpecIndex) {
    return new Argument(name, "key", "", keySpecIndex, "", List.of(), List.of());
  }

  /** A keyword without a value, such as NX. */
  public static Argument token(String name, String token) {
    return new Argument(name, "pure-token", token, -1, "", List.of(), List.of());
  }

  public static Argument oneOf(String name, Argument... parts) {
    return new Argument(name, "oneof", "", -1, "", List.of(), List.of(parts));
  }

  public static Argument block(String name, Argument... parts) {
    return new Argument(name, "block", "", -1, "", List.of(), List.of(parts));
  }

  public Argument after(String keyword) {
    return new Argument(name, type, keyword, keySpecIndex, since, flags, parts);
  }

  public Argument since(String version) {
    return new Argument(name, type, token, keySpecIndex, version, flags, parts);
  }

  public Argument optional() {
    return with("optional");
  }

  public Argument multiple() {
    return with("multiple");
  }

  /**
   * Declares that the argument's keyword is repeated with each value, like GET in {@code SORT key
   * GET a GET b}.
   */
  public Argument multipleToken() {
    return with("multiple_token");
  }

  private Argument with(String flag) {
    List<String> more = new java.util.ArrayList<>(flags);
    more.add(flag);
    return new Argument(name, type, token, keySpecIndex, since, List.copyOf(more), parts);
  }
}
