package dev.millrace.aof.files;

/**
 * File metadata for change detection. An unchanged stamp means that the file was not written or
 * replaced; it does not rule out bit rot.
 *
 * @param version changes whenever the file is written or replaced
 */
public record FileStamp(long bytes, Object version) {}
