package dev.millrace.bench;

import dev.millrace.bench.load.OrderDocument;
import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.path.Comparisons;
import dev.millrace.engine.json.path.Dialect;
import dev.millrace.engine.json.path.Matches;
import dev.millrace.engine.json.path.PathParser;
import dev.millrace.engine.json.path.PathSearch;
import dev.millrace.engine.json.text.JsonParser;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Text;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures how long it takes to parse a 300-byte JSON document, and to parse and evaluate a JSON
 * path.
 */
public class JsonBenchmark extends Microbenchmark {
  /** The path to evaluate. */
  @State(Scope.Thread)
  public static class Query {
    @Param({"$.visits", "$.address.city", "$.items[?(@.count>1)].sku", "$..price"})
    public String path = "";

    private final Text text = new Text();

    /** Copies the path off-heap, as in a real request. */
    @Setup
    public void copy() {
      text.append(path);
    }

    /** Frees the path buffer. */
    @TearDown
    public void free() {
      text.close();
    }
  }

  private final Budget budget = new Budget();
  private final Numbers numbers = new Numbers();
  private final Text input = new Text();
  private final Text output = new Text();
  private final JsonParser parser = new JsonParser(numbers, output);
  private final Document document = new Document(budget);
  private final PathParser path = new PathParser(numbers, new Dialect());
  private final Matches matches = new Matches(budget);
  private final Comparisons comparisons = new Comparisons(numbers, budget);
  private final PathSearch search = new PathSearch(document, path, matches, comparisons, budget);

  /**
   * Copies the document off-heap. The text is already in the form that the server stores, so it
   * needs no parsing.
   */
  @Setup
  public void copy() {
    input.append(OrderDocument.TEXT);
    document.open(input.address(), input.length());
  }

  /** Validates the document and writes its canonical form. */
  @Benchmark
  public int parse() {
    output.clear();
    return parser.parse(input.address(), input.length());
  }

  /** Parses a path and finds its matches. */
  @Benchmark
  public int search(Query query) {
    path.parse(query.text.address(), query.text.length());
    search.run();
    return matches.count();
  }

  /** Frees the buffers. */
  @TearDown
  public void free() {
    input.close();
    output.close();
    parser.close();
    path.close();
    search.close();
    document.close();
    matches.close();
    comparisons.close();
  }
}
