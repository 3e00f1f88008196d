package dev.millrace.engine.sentinel.watch;

/** The role of a server, with its name in INFO and events. */
enum Role {
  MASTER("master"),
  REPLICA("slave");

  private final String word;

  Role(String word) {
    this.word = word;
  }

  String word() {
    return word;
  }
}
