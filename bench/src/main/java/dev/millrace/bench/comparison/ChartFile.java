package dev.millrace.bench.comparison;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The option of the benchmarks that draw a chart. */
public final class ChartFile {
  @Option(names = "--chart", converter = InExistingDirectory.class, description = "An SVG to draw.")
  private @Nullable Path file;

  public void write(Supplier<String> svg) throws IOException {
    if (file != null) {
      Files.writeString(file, svg.get());
    }
  }

  /** Makes a mistyped path fail before the benchmark runs. */
  static final class InExistingDirectory implements ITypeConverter<Path> {
    @Override
    public Path convert(String file) {
      if (!Files.isDirectory(Path.of(file).toAbsolutePath().resolveSibling("."))) {
        throw new TypeConversionException("the directory of " + file + " does not exist");
      }
      return Path.of(file);
    }
  }
}
