/**
 * Tests of whole servers whose subject spans several packages, in one subpackage for each subject.
 * This package has the fixtures that they share.
 *
 * <p>A test whose subject is one package, such as {@code startup}, {@code limits} or {@code tls},
 * is in that package.
 */
@NullMarked
package dev.millrace.engine.integration;

import org.jspecify.annotations.NullMarked;
