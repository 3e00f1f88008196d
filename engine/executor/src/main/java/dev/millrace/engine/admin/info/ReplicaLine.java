package dev.millrace.engine.admin.info;

/**
 * The value of a {@code slaveN} field of INFO.
 *
 * @param plain the fields that Redis has. Add none: Lettuce matches this line by pattern
 * @param additions our own fields, each after a comma, for which Lettuce skips the full line
 * @param servesClients whether the line has an address and a port to which a client can connect
 */
public record ReplicaLine(String plain, String additions, boolean servesClients) {}
