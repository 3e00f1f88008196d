/*
 * An LD_PRELOAD library that simulates a slow volume: every fsync takes longer, and writes to files
 * share a limited number of bytes per second. SLOW_VOLUME names a file that holds a struct volume.
 * The server, its forks and the benchmark (ThrottledVolume.java) all use that one file.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { NANOS_PER_SECOND = 1000000000, CHUNK_BYTES = 1 << 16, AT_FILE_POSITION = -1 };

struct volume {
  _Atomic int64_t fsync_nanos;      /* set by the benchmark; 0 means no delay */
  _Atomic int64_t bytes_per_second; /* set by the benchmark; 0 means no limit */
  _Atomic int64_t delayed_fsyncs;   /* counted when the delay begins */
  _Atomic int64_t limited_bytes;    /* counted when the wait ends */
  _Atomic int64_t busy_until_nanos; /* when the writes that are queued will have finished */
};

/* Without the file nothing is slowed or counted, which the benchmark reports as a failure. */
static struct volume unattached;
static struct volume *volume = &unattached;

__attribute__((constructor)) static void attach(void) {
  const char *path = getenv("SLOW_VOLUME");
  int fd = path == NULL ? -1 : open(path, O_RDWR);
  if (fd < 0) return;
  void *shared = mmap(NULL, sizeof *volume, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (shared != MAP_FAILED) volume = shared;
  close(fd);
}

static int64_t now_nanos(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * NANOS_PER_SECOND + now.tv_nsec;
}

/* Signals do not interrupt disk I/O, so they do not interrupt this sleep either. */
static void sleep_until(int64_t nanos) {
  struct timespec end = {nanos / NANOS_PER_SECOND, nanos % NANOS_PER_SECOND};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {}
}

static void delay_fsync(void) {
  int64_t nanos = volume->fsync_nanos;
  if (nanos == 0) return;
  volume->delayed_fsyncs++;
  sleep_until(now_nanos() + nanos);
}

/* Sockets, pipes and the server log, which goes to standard output, are not limited. */
static int is_limited(int fd) {
  struct stat file;
  return volume->bytes_per_second != 0 && fd > STDERR_FILENO && fstat(fd, &file) == 0 &&
         S_ISREG(file.st_mode);
}

/* Queues behind the writes of all threads and forks, and waits for the time these bytes take. */
static void await_volume(size_t bytes) {
  int64_t nanos = (int64_t)((double)bytes * NANOS_PER_SECOND / (double)volume->bytes_per_second);
  int64_t now = now_nanos(), busy = volume->busy_until_nanos, end;
  do {
    end = (busy > now ? busy : now) + nanos;
  } while (!atomic_compare_exchange_weak(&volume->busy_until_nanos, &busy, end));
  sleep_until(end);
  volume->limited_bytes += (int64_t)bytes;
}

/* Writes in chunks, so that a kill during a large write leaves a partial write, as on a real disk. */
static ssize_t write_slowly(int fd, const char *data, size_t bytes, off_t position) {
  size_t done = 0;
  while (done < bytes) {
    size_t chunk = bytes - done < CHUNK_BYTES ? bytes - done : CHUNK_BYTES;
    await_volume(chunk);
    ssize_t written = position == AT_FILE_POSITION
                          ? syscall(SYS_write, fd, data + done, chunk)
                          : syscall(SYS_pwrite64, fd, data + done, chunk, position + (off_t)done);
    if (written <= 0) return done > 0 ? (ssize_t)done : written;
    done += (size_t)written;
  }
  return (ssize_t)done;
}

int fsync(int fd) {
  delay_fsync();
  return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  delay_fsync();
  return (int)syscall(SYS_fdatasync, fd);
}

int msync(void *address, size_t bytes, int flags) {
  if (flags & MS_SYNC) delay_fsync();
  return (int)syscall(SYS_msync, address, bytes, flags);
}

ssize_t write(int fd, const void *data, size_t bytes) {
  if (is_limited(fd)) return write_slowly(fd, data, bytes, AT_FILE_POSITION);
  return syscall(SYS_write, fd, data, bytes);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  if (!is_limited(fd)) return syscall(SYS_writev, fd, parts, count);
  ssize_t done = 0;
  for (int i = 0; i < count; i++) {
    ssize_t written = write_slowly(fd, parts[i].iov_base, parts[i].iov_len, AT_FILE_POSITION);
    if (written < 0) return done > 0 ? done : written;
    done += written;
    if ((size_t)written < parts[i].iov_len) break;
  }
  return done;
}

ssize_t pwrite(int fd, const void *data, size_t bytes, off_t position) {
  if (is_limited(fd)) return write_slowly(fd, data, bytes, position);
  return syscall(SYS_pwrite64, fd, data, bytes, position);
}

/* The JDK calls it by this name. */
ssize_t pwrite64(int fd, const void *data, size_t bytes, off64_t position) {
  return pwrite(fd, data, bytes, position);
}

/*
 * glibc's streams bypass the write above, and Redis writes its RDB files through one. Its calls are
 * often only a few bytes, so they are throttled in chunks: sleeping on every call would take far too long.
 */
size_t fwrite(const void *data, size_t size, size_t count, FILE *stream) {
  static _Thread_local size_t uncharged;
  uncharged += size * count;
  if (uncharged >= CHUNK_BYTES) {
    if (is_limited(fileno(stream))) await_volume(uncharged);
    uncharged = 0;
  }
  flockfile(stream);
  size_t written = (fwrite_unlocked)(data, size, count, stream);
  funlockfile(stream);
  return written;
}
