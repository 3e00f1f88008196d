package dev.millrace.engine.admin.info;

/** One section of INFO. Called on the executor thread. */
public interface InfoSection {
  /** The lower-case name by which clients request the section. */
  String name();

  /** The heading printed above the section. */
  String heading();

  /** Whether INFO without arguments includes this section. */
  default boolean isDefault() {
    return true;
  }

  /** Writes the section's fields. */
  void write(InfoWriter out);

  /** Writes the fields of a section. */
  @FunctionalInterface
  interface Fields {
    void write(InfoWriter out);
  }

  /** Creates a section that is shown by default. */
  static InfoSection of(String heading, Fields fields) {
    return of(heading, true, fields);
  }

  /** Creates a section whose name is its heading in lower case. */
  static InfoSection of(String heading, boolean isDefault, Fields fields) {
    String name = heading.toLowerCase(java.util.Locale.ROOT);
    return new InfoSection() {
      @Override
      public String name() {
        return name;
      }

      @Override
      public String heading() {
        return heading;
      }

      @Override
      public boolean isDefault() {
        return isDefault;
      }

      @Override
      public void write(InfoWriter out) {
        fields.write(out);
      }
    };
  }
}
