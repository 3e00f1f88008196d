/** Integration tests of the whole server with stock replicas, stock clients and process kills. */
@NullMarked
package dev.millrace.engine.integration;

import org.jspecify.annotations.NullMarked;
