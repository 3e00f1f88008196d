package dev.millrace.bench.comparison;

import java.util.List;

/** Gives each server the same color in every chart. All are legible on light and dark pages. */
record ServerColors(List<String> titles) {
  private static final List<String> OF_OTHERS = List.of("#c28f12", "#d95fa6", "#2aa3b3");

  String of(int server) {
    String title = titles.get(server);
    if (title.matches("Redis 8\\S*")) {
      return "#e0563f";
    }
    if (title.matches("Valkey \\S+")) {
      return "#a673d9";
    }
    return switch (title) {
      case "Millrace" -> "#1f9e63";
      case "Millrace on epoll" -> "#3d8be0";
      default -> OF_OTHERS.get(server % OF_OTHERS.size());
    };
  }
}
