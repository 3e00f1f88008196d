package dev.millrace.engine.consensus.member;

import org.jspecify.annotations.Nullable;

/** A stub follower whose acknowledged offsets are set by the test. */
class StubFollower implements Follower {
  private final String node;
  private final String address;
  Message.@Nullable Hello hello;
  long applied;
  long durable = -1;

  StubFollower(String node, String address) {
    this.node = node;
    this.address = address;
  }

  @Override
  public String node() {
    return node;
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public Message.@Nullable Hello hello() {
    return hello;
  }

  @Override
  public long applied() {
    return applied;
  }

  @Override
  public long durable() {
    return durable;
  }

  @Override
  public void disconnect() {}
}
