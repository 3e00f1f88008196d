/**
 * Slot moves between shards with voters, in the simulation: real nodes, and the voters' register in
 * place of Ratis. Start with {@code SlotMovesTest}.
 */
@NullMarked
package dev.millrace.engine.consensus.slots;

import org.jspecify.annotations.NullMarked;
