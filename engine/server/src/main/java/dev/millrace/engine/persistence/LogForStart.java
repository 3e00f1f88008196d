package dev.millrace.engine.persistence;

import dev.millrace.engine.config.BooleanDirective;

/** The log that the next start reads, whichever that is by now. */
final class LogForStart implements KeptLog {
  private final BooleanDirective appendonly;
  private final LogKeeper keeper;
  private final LogStarter starter;

  LogForStart(BooleanDirective appendonly, LogKeeper keeper, LogStarter starter) {
    this.appendonly = appendonly;
    this.keeper = keeper;
    this.starter = starter;
  }

  @Override
  public boolean isWanted() {
    return appendonly.value();
  }

  @Override
  public long durableOffset() {
    boolean isThere = keeper.state() == LogKeeper.State.FOR_GOOD && starter.isLogComplete();
    return isThere && isWanted() ? keeper.durableOffset() : -1;
  }
}
