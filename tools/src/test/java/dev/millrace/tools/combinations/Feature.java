package dev.millrace.tools.combinations;

/** Optional features that apply to every kind of deployment. */
enum Feature {
  TLS,
  ACL_USERS,
  HOST_NAMES,
  BACKUP,
  CONSUMER
}
