/** The files in which a replica remembers across restarts that it lacks writes. */
@NullMarked
package dev.millrace.engine.following.state;

import org.jspecify.annotations.NullMarked;
