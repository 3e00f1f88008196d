package dev.millrace.engine.sentinel.watch;

/** The role of a server, with its name in INFO and events. */
enum Role {
  MASTER("master"),
  REPLICA("slave");

  private final String label;

  Role(String label) {
    this.label = label;
  }

  String label() {
    return label;
  }
}
