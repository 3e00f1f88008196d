/**
 * {@code millrace check}: whether a Redis deployment will work on Millrace. {@code ServerCheck},
 * {@code ConfigCheck} or {@code RdbCheck} examines the source and fills a {@code Report}.
 */
@NullMarked
package dev.millrace.tools.check;

import org.jspecify.annotations.NullMarked;
