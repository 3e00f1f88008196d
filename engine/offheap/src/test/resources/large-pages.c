// Imitates a kernel with pages of PAGE bytes, for the functions that Java looks up by dlsym.
// Such a kernel aligns new mappings, rounds lengths up, and refuses unaligned addresses.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>

static size_t whole(size_t bytes) { return (bytes + PAGE - 1) / PAGE * PAGE; }

static int refused(void *address) {
  if ((uintptr_t)address % PAGE == 0) return 0;
  errno = EINVAL;
  return 1;
}

static int large_getpagesize(void) { return PAGE; }

static void *large_mmap(void *hint, size_t bytes, int protection, int flags, int file, off_t offset) {
  char *wide = mmap(hint, whole(bytes) + PAGE, protection, flags, file, offset);
  if (wide == MAP_FAILED) return wide;
  size_t skipped = -(uintptr_t)wide % PAGE;
  if (skipped > 0) munmap(wide, skipped);
  munmap(wide + skipped + whole(bytes), PAGE - skipped);
  return wide + skipped;
}

static int large_munmap(void *address, size_t bytes) {
  return refused(address) ? -1 : munmap(address, whole(bytes));
}

static int large_madvise(void *address, size_t bytes, int advice) {
  return refused(address) ? -1 : madvise(address, whole(bytes), advice);
}

static void *large_mremap(void *from, size_t bytes, size_t new_bytes, int flags, void *to) {
  return refused(from) || refused(to) ? MAP_FAILED : mremap(from, whole(bytes), whole(new_bytes), flags, to);
}

#define REPLACE(function) if (strcmp(name, #function) == 0) return large_##function

void *dlsym(void *library, const char *name) {
  REPLACE(getpagesize);
  REPLACE(mmap);
  REPLACE(munmap);
  REPLACE(madvise);
  REPLACE(mremap);
#ifdef __x86_64__
  void *(*real)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.2.5");
#else
  void *(*real)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.17");
#endif
  return real(library, name);
}
