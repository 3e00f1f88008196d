/**
 * One connection to a master ({@code MasterConnection}), with its settings and its handshake. The
 * link, the probe and the fetch of segments each have their own.
 */
@NullMarked
package dev.millrace.engine.following.connection;

import org.jspecify.annotations.NullMarked;
