/**
 * The part of the embedded server that uses the engine. Its classes are defined by {@code
 * ServerClassLoader}, never by the application's class loader, and none of them is public.
 */
@NullMarked
package dev.millrace.embedded.isolated;

import org.jspecify.annotations.NullMarked;
