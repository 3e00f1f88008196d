/**
 * Decides whether a replica may sync with its master. {@code MasterVetting} asks the master before
 * PSYNC and before a full sync. {@code LostMaster} refuses one that has lost data, {@code
 * FormerDataset} saves the writes that it lacks, and {@code SyncSpace} checks the disk. {@code
 * SelfRepair} decides when a replica whose dataset differs asks for a full sync.
 */
@NullMarked
package dev.millrace.engine.following.vetting;

import org.jspecify.annotations.NullMarked;
