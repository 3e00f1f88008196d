package dev.millrace.bench.servers;

import java.util.List;

/**
 * Gives a server an ext4 volume of its own, because free space changes what retention and rewrites
 * do. Needs root and loop devices.
 */
public final class SizedVolume {
  /** The kernel releases the mount, the device and the deleted image when the server exits. */
  private static final String SCRIPT =
      """
      truncate -s "$0"M volume.img
      mkfs.ext4 -q -m 0 -E lazy_itable_init=0 volume.img
      device=$(losetup --find --show --direct-io=on volume.img)
      rm volume.img
      mount "$device" "$PWD" || failed=yes
      losetup --detach "$device"
      [ -z "$failed" ]
      cd "$PWD"
      exec "$@"
      """;

  private SizedVolume() {}

  /** The command prefix that mounts such a volume on the working directory; none for size 0. */
  public static List<String> prefix(int megabytes) {
    return megabytes == 0
        ? List.of()
        : List.of("unshare", "--mount", "sh", "-ec", SCRIPT, Integer.toString(megabytes));
  }
}
