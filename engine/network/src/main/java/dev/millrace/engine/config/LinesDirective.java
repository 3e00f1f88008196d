package dev.millrace.engine.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A plugin directive that spans many lines, each starting with a subcommand, as in {@code sentinel
 * monitor …}. The plugin receives all lines together, because a line may depend on a later one. The
 * plugin also supplies the lines to write when the file is rewritten.
 */
public final class LinesDirective extends Directive {
  /** Receives the directive's lines after the whole configuration has been read. */
  @FunctionalInterface
  public interface Reader {
    /**
     * Processes the lines.
     *
     * @param lines the arguments of each line, in file order
     * @param directory base directory for relative file names
     */
    void read(List<List<String>> lines, Path directory) throws LineRefusedException;
  }

  private final Reader reader;
  private final List<List<String>> read = new ArrayList<>();
  private volatile Supplier<List<List<String>>> currentLines = () -> List.copyOf(read);

  LinesDirective(String name, Reader reader) {
    super(name, null);
    this.reader = reader;
  }

  /** Passes the collected lines to the plugin. */
  void end(Path directory) throws LineRefusedException {
    reader.read(List.copyOf(read), directory);
  }

  /** Sets the supplier of the lines to write when the file is rewritten. */
  public void setLineSupplier(Supplier<List<List<String>>> lines) {
    this.currentLines = lines;
  }

  @Override
  void parse(List<String> arguments) throws ConfigException {
    if (arguments.isEmpty()) {
      throw new ConfigException("Bad directive or wrong number of arguments");
    }
    read.add(List.copyOf(arguments));
  }

  @Override
  public String text() {
    return "";
  }

  @Override
  Object snapshot() {
    return List.copyOf(read);
  }

  @Override
  void restore(Object snapshot) {
    throw new IllegalStateException(name() + " cannot be set with CONFIG SET");
  }

  @Override
  Object defaultSnapshot() {
    return List.of();
  }

  @Override
  List<FileLine> fileLines() {
    return currentLines.get().stream().map(line -> new FileLine(text(line), true)).toList();
  }

  private String text(List<String> arguments) {
    return name() + " " + ConfigSyntax.join(arguments);
  }
}
