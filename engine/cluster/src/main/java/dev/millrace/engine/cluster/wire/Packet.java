package dev.millrace.engine.cluster.wire;

/** A cluster bus packet. */
public record Packet(PacketType type, Header header, Body body) {}
