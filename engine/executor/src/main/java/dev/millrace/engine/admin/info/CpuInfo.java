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
    out.seconds("used_cpu_sys", process.systemMicros());
    out.seconds("used_cpu_user", process.userMicros());
    out.seconds("used_cpu_sys_children", children.systemMicros());
    out.seconds("used_cpu_user_children", children.userMicros());
    out.seconds("used_cpu_sys_main_thread", thread.systemMicros());
    out.seconds("used_cpu_user_main_thread", thread.userMicros());
  }
}
