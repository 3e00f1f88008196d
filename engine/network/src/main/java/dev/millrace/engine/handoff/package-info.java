/** How the executor sleeps, and on which core it is woken (decision 0009). */
@NullMarked
package dev.millrace.engine.handoff;

import org.jspecify.annotations.NullMarked;
