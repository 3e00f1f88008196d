package dev.millrace.engine.consensus.slots;

import java.util.List;

/** The steps of a move, at which a fault may begin. */
enum Step {
  SET_IMPORTING,
  SET_MIGRATING,
  MIGRATE,
  HALF_MIGRATED,
  ASSIGN_FIRST,
  ASSIGN_SECOND,
  BEGIN_IMPORT,
  /** The importing node asks the source to pause its writes. */
  PAUSE,
  END;

  static final List<Step> KEY_BY_KEY =
      List.of(
          SET_IMPORTING, SET_MIGRATING, MIGRATE, HALF_MIGRATED, ASSIGN_FIRST, ASSIGN_SECOND, END);

  static final List<Step> IMPORT = List.of(BEGIN_IMPORT, PAUSE, END);
}
