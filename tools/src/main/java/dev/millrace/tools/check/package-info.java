/**
 * {@code millrace check}: whether a Redis deployment will work on Millrace. {@code ServerCheck},
 * {@code ConfigCheck} or {@code RdbCheck} examines the source and fills a {@code Report}. {@code
 * DeploymentCheck} runs the first on each master of a cluster.
 */
@NullMarked
package dev.millrace.tools.check;

import org.jspecify.annotations.NullMarked;
