/**
 * An embedded Millrace server for Java programs and JUnit. This package is the only public Java
 * API: later releases keep it compatible.
 */
@NullMarked
package dev.millrace.embedded;

import org.jspecify.annotations.NullMarked;
