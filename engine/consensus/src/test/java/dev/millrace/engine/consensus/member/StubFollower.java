package dev.millrace.engine.consensus.member;

/** A stub follower whose acknowledged offsets are set by the test. */
class StubFollower implements Follower {
  private final String node;
  private final String address;
  Message.Hello hello;
  long applied;
  long durable = -1;

  StubFollower(String node, String address) {
    this.node = node;
    this.address = address;
    hello =
        new Message.Hello(
            "g", 1, "a", node, -1, address, Integer.MAX_VALUE, Committed.NOTHING, Profile.UNKNOWN);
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
  public Message.Hello hello() {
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
