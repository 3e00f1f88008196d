/**
 * {@code millrace check}: whether a Redis deployment will work on Millrace. {@code ServerCheck},
 * {@code ConfigCheck} or {@code RdbCheck} examines the source and fills a {@code Report}. {@code
 * DeploymentCheck} runs the first on each master of a cluster. For {@code --write}, {@code
 * Conversion} turns the lines of a file or of a {@code RunningConfig} into a {@code ConfigDraft}.
 */
@NullMarked
package dev.millrace.tools.check;

import org.jspecify.annotations.NullMarked;
