package dev.millrace.engine.sentinel.simulation;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;

/** The same scenarios in other deployments. */
@Tag("long")
class MoreReturningServersTest extends ReturningServersTest {
  @Override
  LongStream seeds() {
    return LongStream.rangeClosed(3, 8);
  }
}
