package dev.millrace.aof.files;

import java.nio.channels.SelectableChannel;

/** Finds the file descriptor of a socket or a pipe, which the JDK does not offer. */
public final class ChannelDescriptor {
  private ChannelDescriptor() {}

  public static int of(SelectableChannel channel) {
    try {
      return (int) Class.forName("sun.nio.ch.SelChImpl").getMethod("getFDVal").invoke(channel);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(String.valueOf(e.getMessage()), e);
    }
  }
}
