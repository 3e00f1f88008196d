/** Cluster bus packets and their wire format. */
@NullMarked
package dev.millrace.engine.cluster.wire;

import org.jspecify.annotations.NullMarked;
