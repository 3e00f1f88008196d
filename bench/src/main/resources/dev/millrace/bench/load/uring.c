/*
 * The io_uring backend: multishot receives, and one system call for all sends of a poll. This is what
 * makes the generator use less CPU than the servers under test.
 */
#define _GNU_SOURCE
#include "load.h"
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#if __has_include(<linux/io_uring.h>)
#include <linux/io_uring.h>
#endif

#ifdef IORING_SETUP_DEFER_TASKRUN

/* A buffer holds a whole reply with a value of 16 KB. */
enum { BUFFERS = 512, BUFFER_BYTES = 16384 + 128 };

static const uint64_t SEND_FLAG = 1ull << 32, TIMER = 1ull << 33;

static int ring;
static struct uring_handlers handlers;
static struct client *clients;
static unsigned *sq_tail, *cq_head, *cq_tail, sq_mask, cq_mask, queued, submitted;
static struct io_uring_sqe *sqes;
static struct io_uring_cqe *cqes;
static struct io_uring_buf_ring *free_buffers;
static uint16_t free_tail;
static char *buffers;
static bool timer_is_set;

static void *map(size_t bytes, int fd, off_t offset) {
  int sharing = fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED;
  void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, sharing | MAP_POPULATE, fd, offset);
  if (memory == MAP_FAILED) fail("mmap: %s", strerror(errno));
  return memory;
}

/* The queue has room for a send and a receive of every client. */
static struct io_uring_sqe *queue(struct client *client, uint8_t opcode, uint8_t flags) {
  struct io_uring_sqe *sqe = &sqes[queued++ & sq_mask];
  int index = (int)(client - clients);
  *sqe = (struct io_uring_sqe){
      .opcode = opcode, .fd = index, .flags = flags | IOSQE_FIXED_FILE, .user_data = (unsigned)index};
  return sqe;
}

static void queue_receive(struct client *client) {
  queue(client, IORING_OP_RECV, IOSQE_BUFFER_SELECT)->ioprio = IORING_RECV_MULTISHOT;
}

void uring_send(struct client *client, int flags) {
  struct io_uring_sqe *sqe = queue(client, IORING_OP_SEND, IOSQE_CQE_SKIP_SUCCESS);
  sqe->user_data |= SEND_FLAG;
  sqe->addr = (uintptr_t)client->out;
  sqe->len = (uint32_t)client->out_bytes;
  sqe->msg_flags = (uint32_t)(MSG_NOSIGNAL | MSG_WAITALL | flags);
}

/* Deadlines never decrease, so a timer that is already armed fires early enough. */
static void queue_timer(int64_t deadline) {
  static struct __kernel_timespec at;
  if (timer_is_set) return;
  timer_is_set = true;
  at = (struct __kernel_timespec){deadline / NANOS_PER_SECOND, deadline % NANOS_PER_SECOND};
  sqes[queued++ & sq_mask] = (struct io_uring_sqe){.opcode = IORING_OP_TIMEOUT, .addr = (uintptr_t)&at,
                                                   .len = 1, .timeout_flags = IORING_TIMEOUT_ABS,
                                                   .user_data = TIMER};
}

static void provide_buffer(unsigned id) {
  struct io_uring_buf *buffer = (struct io_uring_buf *)free_buffers + free_tail++ % BUFFERS;
  buffer->addr = (uintptr_t)(buffers + (size_t)id * BUFFER_BYTES);
  buffer->len = BUFFER_BYTES;
  buffer->bid = (uint16_t)id;
  __atomic_store_n(&free_buffers->tail, free_tail, __ATOMIC_RELEASE);
}

static void map_queues(const struct io_uring_params *params) {
  char *rings = map(params->sq_off.array + params->sq_entries * sizeof(unsigned), ring, IORING_OFF_SQ_RING);
  sqes = map(params->sq_entries * sizeof *sqes, ring, IORING_OFF_SQES);
  sq_tail = (unsigned *)(rings + params->sq_off.tail);
  sq_mask = params->sq_entries - 1;
  cq_head = (unsigned *)(rings + params->cq_off.head);
  cq_tail = (unsigned *)(rings + params->cq_off.tail);
  cq_mask = params->cq_entries - 1;
  cqes = (struct io_uring_cqe *)(rings + params->cq_off.cqes);
  for (unsigned i = 0; i < params->sq_entries; i++) ((unsigned *)(rings + params->sq_off.array))[i] = i;
}

bool uring_open(struct client *all, int count, struct uring_handlers given) {
  struct io_uring_params params = {
      .flags = IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_SUBMIT_ALL};
  ring = (int)syscall(SYS_io_uring_setup, 2 * count + BUFFERS, &params);
  if (ring < 0) return false;
  clients = all;
  handlers = given;
  map_queues(&params);
  int *fds = allocate((size_t)count, sizeof *fds);
  for (int i = 0; i < count; i++) fds[i] = clients[i].fd;
  free_buffers = map(BUFFERS * sizeof(struct io_uring_buf), -1, 0);
  buffers = map((size_t)BUFFERS * BUFFER_BYTES, -1, 0);
  struct io_uring_buf_reg group = {.ring_addr = (uintptr_t)free_buffers, .ring_entries = BUFFERS};
  if (syscall(SYS_io_uring_register, ring, IORING_REGISTER_PBUF_RING, &group, 1) != 0 ||
      syscall(SYS_io_uring_register, ring, IORING_REGISTER_FILES, fds, count) != 0) {
    return false;
  }
  for (unsigned id = 0; id < BUFFERS; id++) provide_buffer(id);
  for (int i = 0; i < count; i++) queue_receive(&clients[i]);
  return true;
}

static void complete(const struct io_uring_cqe *cqe) {
  if (cqe->user_data == TIMER) {
    if (cqe->res != -ETIME) fail("the timer failed: %s", strerror(-cqe->res));
    timer_is_set = false;
    return;
  }
  struct client *client = &clients[(uint32_t)cqe->user_data];
  /* A send produces a completion only on failure (IOSQE_CQE_SKIP_SUCCESS). */
  if ((cqe->user_data & SEND_FLAG) != 0 || (cqe->res <= 0 && cqe->res != -ENOBUFS)) {
    fail("the connection was lost: %s", cqe->res >= 0 ? "closed" : strerror(-cqe->res));
  }
  if (cqe->res > 0) {
    unsigned id = cqe->flags >> IORING_CQE_BUFFER_SHIFT;
    if (handlers.on_bytes(client, buffers + (size_t)id * BUFFER_BYTES, (size_t)cqe->res)) uring_send(client, 0);
    provide_buffer(id);
  }
  if ((cqe->flags & IORING_CQE_F_MORE) == 0) queue_receive(client);
}

void uring_poll(int64_t deadline) {
  if (deadline != NO_WAIT && deadline != NO_DEADLINE) queue_timer(deadline);
  __atomic_store_n(sq_tail, queued, __ATOMIC_RELEASE);
  int awaited = deadline == NO_WAIT ? 0 : 1;
  long taken = syscall(SYS_io_uring_enter, ring, queued - submitted, awaited, IORING_ENTER_GETEVENTS, NULL, 0);
  if (taken < 0 && errno != EINTR) fail("io_uring_enter: %s", strerror(errno));
  if (taken > 0) submitted += (unsigned)taken;
  handlers.after_wait();
  unsigned end = __atomic_load_n(cq_tail, __ATOMIC_ACQUIRE);
  for (unsigned head = *cq_head; head != end; head++) complete(&cqes[head & cq_mask]);
  __atomic_store_n(cq_head, end, __ATOMIC_RELEASE);
}

/* Otherwise the kernel releases the sockets some time after the exit, during the next measurement. */
void uring_close(void) { syscall(SYS_io_uring_register, ring, IORING_UNREGISTER_FILES, NULL, 0); }

#else /* The kernel's headers are older than Linux 6.1. */

bool uring_open(struct client *all, int count, struct uring_handlers given) { return (void)all, (void)count, (void)given, false; }
void uring_send(struct client *client, int flags) { (void)client, (void)flags; }
void uring_poll(int64_t deadline) { (void)deadline; }
void uring_close(void) {}

#endif
