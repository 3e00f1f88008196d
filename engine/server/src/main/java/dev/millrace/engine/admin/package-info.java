/**
 * Connection and server administration commands. For anything beyond the command API they use small
 * interfaces that are declared here and implemented by the server.
 */
@NullMarked
package dev.millrace.engine.admin;

import org.jspecify.annotations.NullMarked;
