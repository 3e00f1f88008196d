package dev.millrace.engine.admin.info;

/**
 * The value of a {@code slaveN} field of INFO.
 *
 * @param plain the fields that Redis has
 * @param additions our own fields, each after a comma. Add none: clients match this line by pattern
 * @param servesClients whether the line has an address and a port to which a client can connect
 */
public record ReplicaLine(String plain, String additions, boolean servesClients) {}
