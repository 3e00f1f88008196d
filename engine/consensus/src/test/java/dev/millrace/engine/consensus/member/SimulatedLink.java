package dev.millrace.engine.consensus.member;

import dev.millrace.engine.following.AckSender;
import dev.millrace.engine.replication.AckReceiver;

/** A simulated replication link from a follower to its leader. */
final class SimulatedLink implements Follower {
  final SimulatedNode from;
  final Message.Hello hello;
  final AckSender sender = new AckSender();
  final AckReceiver receiver = new AckReceiver();
  long sent;
  boolean closed;

  SimulatedLink(SimulatedNode from, Message.Hello hello, long offset) {
    this.from = from;
    this.hello = hello;
    this.sent = offset;
  }

  @Override
  public String node() {
    return hello.node();
  }

  @Override
  public String address() {
    return hello.address();
  }

  @Override
  public Message.Hello hello() {
    return hello;
  }

  @Override
  public long applied() {
    return receiver.replica().ackOffset();
  }

  @Override
  public long durable() {
    return receiver.replica().durableOffset();
  }
}
