/**
 * The state that the voters replicate: each group's leader and in-sync replicas. Start with {@link
 * dev.millrace.engine.consensus.group.Group}.
 */
@NullMarked
package dev.millrace.engine.consensus.group;

import org.jspecify.annotations.NullMarked;
