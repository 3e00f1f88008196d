/**
 * Connection and server administration commands. They reach the rest of the server through small
 * interfaces, which this package declares and the server implements.
 */
@NullMarked
package dev.millrace.engine.admin;

import org.jspecify.annotations.NullMarked;
