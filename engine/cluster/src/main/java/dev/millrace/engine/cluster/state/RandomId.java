package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.NodeText;

/** Generates random, unique node and shard IDs. */
final class RandomId {
  private static final int HEX = 16;

  private RandomId() {}

  static String next(World world) {
    StringBuilder id = new StringBuilder(NodeText.ID_LENGTH);
    for (int i = 0; i < NodeText.ID_LENGTH; i++) {
      id.append(Character.forDigit(world.random(HEX), HEX));
    }
    return id.toString();
  }
}
