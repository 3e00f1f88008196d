/**
 * What an acknowledged write survives: crashes and lost or corrupt AOF files. Also the order of
 * replies, and what {@code WAIT} and {@code WAITAOF} count.
 *
 * <p>Tests {@code engine.persistence}, {@code engine.pipeline}, {@code engine.replication}, {@code
 * aof.append} and {@code aof.check}.
 */
@NullMarked
package dev.millrace.engine.integration.durability;

import org.jspecify.annotations.NullMarked;
