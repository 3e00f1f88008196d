/**
 * The demos. In {@code millrace demo}, a disconnected replica catches up from the AOF. In {@code
 * millrace cluster-demo}, slots migrate and a master fails while clients write.
 */
@NullMarked
package dev.millrace.tools.demo;

import org.jspecify.annotations.NullMarked;
