/**
 * The S3 client. This is the only code that uses the AWS SDK (decision 0047).
 *
 * <p>The SDK must not contact the cloud's metadata service on its own. By default, it does so when
 * it cannot find credentials, a region or a "defaults mode". Its credential providers for profiles
 * and web identities do the same. This package therefore reads the configuration itself, and sets
 * all three values on every client.
 */
@NullMarked
package dev.millrace.tools.store.s3;

import org.jspecify.annotations.NullMarked;
