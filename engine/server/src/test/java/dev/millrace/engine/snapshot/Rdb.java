package dev.millrace.engine.snapshot;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Builds an RDB of any version byte by byte. */
final class Rdb {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  Rdb(int version) {
    String magic = version < 80 ? "REDIS%04d" : "VALKEY%03d";
    out.writeBytes(magic.formatted(version).getBytes(StandardCharsets.US_ASCII));
  }

  Rdb octets(int... octets) {
    for (int octet : octets) {
      out.write(octet);
    }
    return this;
  }

  Rdb int32(int value) {
    return octets(value, value >>> 8, value >>> 16, value >>> 24);
  }

  Rdb int64(long value) {
    return int32((int) value).int32((int) (value >>> 32));
  }

  /** Writes a raw stream entry ID, without a string length prefix. */
  Rdb id(long millis, long sequence) {
    return int64(Long.reverseBytes(millis)).int64(Long.reverseBytes(sequence));
  }

  /** Writes a listpack as an RDB string. Supports short strings, ints below 128, and longs. */
  Rdb listpack(Object... elements) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    for (Object element : elements) {
      if (element instanceof Integer number) {
        packed.write(number);
        packed.write(1);
      } else if (element instanceof Long number) {
        packed.write(0xf4);
        packed.writeBytes(ByteBuffer.allocate(8).putLong(Long.reverseBytes(number)).array());
        packed.write(9);
      } else {
        byte[] text = element.toString().getBytes(StandardCharsets.US_ASCII);
        packed.write(0x80 | text.length);
        packed.writeBytes(text);
        packed.write(1 + text.length);
      }
    }
    int bytes = 7 + packed.size();
    octets(bytes).int32(bytes).octets(elements.length, 0);
    out.writeBytes(packed.toByteArray());
    return octets(0xff);
  }

  Rdb string(String text) {
    octets(text.length());
    out.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
    return this;
  }

  byte[] bytes() {
    return out.toByteArray();
  }

  byte[] end(boolean checksum) {
    octets(255);
    if (checksum) {
      long crc = Crc64.update(Crc64.EMPTY, bytes(), 0, out.size());
      int32((int) crc).int32((int) (crc >>> 32));
    }
    return bytes();
  }
}
