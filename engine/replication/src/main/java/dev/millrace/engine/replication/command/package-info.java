/**
 * The commands of replication. {@code ReplicationCommands} declares those that Redis has, such as
 * PSYNC, REPLCONF, REPLICAOF and WAIT, and {@code MillraceCommand} the subcommands of MILLRACE.
 */
@NullMarked
package dev.millrace.engine.replication.command;

import org.jspecify.annotations.NullMarked;
