/**
 * The S3 client. This is the only code that uses the AWS SDK (decision 0047).
 *
 * <p>By default, the SDK looks up three settings itself: the credentials, the region and its
 * "defaults mode". Each lookup falls back to the cloud's metadata service. The SDK's credential
 * providers for profiles and web identities use the same lookups. To avoid that fallback, this
 * package reads the configuration itself and sets all three values on every client.
 */
@NullMarked
package dev.millrace.tools.store.s3;

import org.jspecify.annotations.NullMarked;
