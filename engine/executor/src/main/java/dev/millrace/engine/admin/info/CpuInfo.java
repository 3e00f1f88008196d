package dev.millrace.engine.admin.info;

/** The CPU section of INFO. */
final class CpuInfo {
  private CpuInfo() {}

  static InfoSection section() {
    return InfoSection.of("CPU", CpuInfo::write);
  }

  private static void write(InfoWriter out) {
    ProcessFigures.Usage process = ProcessFigures.of(ProcessFigures.Who.PROCESS);
    ProcessFigures.Usage children = ProcessFigures.of(ProcessFigures.Who.CHILDREN);
    ProcessFigures.Usage thread = ProcessFigures.of(ProcessFigures.Who.THREAD);
    out.field("used_cpu_sys", seconds(process.systemMicros()));
    out.field("used_cpu_user", seconds(process.userMicros()));
    out.field("used_cpu_sys_children", seconds(children.systemMicros()));
    out.field("used_cpu_user_children", seconds(children.userMicros()));
    out.field("used_cpu_sys_main_thread", seconds(thread.systemMicros()));
    out.field("used_cpu_user_main_thread", seconds(thread.userMicros()));
  }

  private static String seconds(long micros) {
    return InfoWriter.fixed(micros / 1e6, 6);
  }
}
