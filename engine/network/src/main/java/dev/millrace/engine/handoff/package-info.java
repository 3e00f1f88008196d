/** On which core the executor and the journal are woken (decision 0009). */
@NullMarked
package dev.millrace.engine.handoff;

import org.jspecify.annotations.NullMarked;
