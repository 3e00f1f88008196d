package dev.millrace.engine.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A directive of a part that stands in many lines of the file, each with a word that says what the
 * line is about: {@code sentinel monitor …}. The part reads them all at once, for one may need
 * another that comes later, and says what they are when the file is written anew.
 */
public final class LinesDirective extends Directive {
  /** Takes all lines when the last was read. */
  @FunctionalInterface
  public interface Reader {
    /**
     * Takes them.
     *
     * @param lines the arguments of each, in the order of the file
     * @param directory what relative names of files are relative to
     */
    void read(List<List<String>> lines, Path directory) throws LineRefusedException;
  }

  private final Reader reader;
  private final List<List<String>> read = new ArrayList<>();
  private volatile Supplier<List<List<String>>> present = () -> List.copyOf(read);

  LinesDirective(String name, Reader reader) {
    super(name, null);
    this.reader = reader;
  }

  /** Gives the part what was read. */
  void end(Path directory) throws LineRefusedException {
    reader.read(List.copyOf(read), directory);
  }

  /** Says who knows what the lines are from now on. */
  public void writtenAs(Supplier<List<List<String>>> lines) {
    this.present = lines;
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
    return present.get().stream().map(line -> new FileLine(text(line), true)).toList();
  }

  private String text(List<String> arguments) {
    StringBuilder line = new StringBuilder(name());
    arguments.forEach(word -> line.append(' ').append(Words.written(word)));
    return line.toString();
  }
}
