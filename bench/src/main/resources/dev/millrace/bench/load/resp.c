/*
 * Encodes requests and checks replies. In a request, "#" at the end of an argument stands for the digits
 * of the next number in the key file, and "$" for a value. A value begins with the digits of its
 * key, so the reply to a GET shows whether it is the right one.
 */
#define _GNU_SOURCE
#include "load.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CRLF_BYTES = 2, HEADER_BYTES_MAX = 16 };

/* A place in a request that receives the digits of a key. */
struct slot {
  size_t at, bytes;
  bool is_new_key;
};

/* An encoded request. */
struct form {
  char *text, reply_type;
  size_t bytes, slot_count;
  struct slot *slots;
};

static struct form *forms;
static int form_count, pipeline;
static size_t value_bytes, value_digits, key_count, next_key;
static const uint32_t *keys;
static bool keys_expire;

/* The type '$' is reserved for GET, whose value is checked too. */
static char reply_type_of(const char *request) {
  if (strncmp(request, "GET ", 4) == 0) return '$';
  if (strncmp(request, "MGET ", 5) == 0) return '*';
  return strncmp(request, "SET ", 4) == 0 || strncmp(request, "MSET ", 5) == 0 ? '+' : 0;
}

static void append_word(struct form *form, const char *word) {
  bool is_value = strcmp(word, "$") == 0, is_key = word[strlen(word) - 1] == '#';
  size_t literal = is_value ? 0 : strlen(word) - is_key;
  size_t bytes = is_value ? value_bytes : literal + (is_key ? KEY_DIGITS : 0);
  form->bytes += (size_t)sprintf(form->text + form->bytes, "$%zu\r\n", bytes);
  char *to = form->text + form->bytes;
  /* Random letters, because a snapshot would compress a repetitive value to almost nothing. */
  for (size_t i = 0; i < bytes; i++) to[i] = (char)('A' + lrand48() % ('z' - 'A'));
  memcpy(to, word, literal);
  memcpy(to + bytes, "\r\n", CRLF_BYTES);
  if (is_value || is_key) {
    form->slots[form->slot_count++] =
        (struct slot){form->bytes + literal, is_key ? KEY_DIGITS : value_digits, is_key};
  }
  form->bytes += bytes + CRLF_BYTES;
}

static struct form encode_form(char *request) {
  size_t words = 1;
  for (const char *at = request; *at != '\0'; at++) words += *at == ' ';
  struct form form = {.reply_type = reply_type_of(request)};
  form.text = allocate(1, strlen(request) + (words + 1) * (HEADER_BYTES_MAX + KEY_DIGITS + value_bytes));
  form.slots = allocate(words, sizeof(struct slot));
  form.bytes = (size_t)sprintf(form.text, "*%zu\r\n", words);
  for (char *word = strtok(request, " "); word != NULL; word = strtok(NULL, " ")) append_word(&form, word);
  return form;
}

static void map_keys(const char *path) {
  struct stat file;
  int fd = open(path, O_RDONLY);
  if (fd < 0 || fstat(fd, &file) != 0) fail("cannot open %s: %s", path, strerror(errno));
  keys = mmap(NULL, (size_t)file.st_size, PROT_READ, MAP_SHARED | MAP_POPULATE, fd, 0);
  if (keys == MAP_FAILED) fail("cannot map %s: %s", path, strerror(errno));
  key_count = (size_t)file.st_size / sizeof *keys;
  close(fd);
}

size_t resp_prepare(char **requests, int count, int batch_size, int value_size, const char *key_file) {
  form_count = count;
  pipeline = batch_size;
  value_bytes = (size_t)value_size;
  value_digits = value_bytes < KEY_DIGITS ? value_bytes : KEY_DIGITS;
  map_keys(key_file);
  forms = allocate((size_t)count, sizeof *forms);
  size_t longest = 0;
  for (int i = 0; i < count; i++) {
    keys_expire |= strstr(requests[i], " EX ") != NULL;
    forms[i] = encode_form(requests[i]);
    if (forms[i].bytes > longest) longest = forms[i].bytes;
  }
  return longest * (size_t)pipeline;
}

static void draw_key(char digits[KEY_DIGITS]) {
  uint32_t key = keys[next_key];
  if (++next_key == key_count) next_key = 0;
  memset(digits, '0', KEY_DIGITS);
  for (int i = KEY_DIGITS - 1; key > 0; i--, key /= 10) digits[i] = (char)('0' + key % 10);
}

void resp_encode_batch(struct client *client) {
  char *to = client->out;
  /* Resetting the indexes keeps the used part of the ring in the CPU's cache. */
  if (client->replies == client->requests) client->replies = client->requests = 0;
  for (int i = 0; i < pipeline; i++) {
    struct sent *sent = request_at(client, client->requests++);
    client->next_form = (client->next_form + 1) % form_count;
    const struct form *form = &forms[client->next_form];
    memcpy(to, form->text, form->bytes);
    for (const struct slot *slot = form->slots; slot < form->slots + form->slot_count; slot++) {
      if (slot->is_new_key) draw_key(sent->key);
      memcpy(to + slot->at, sent->key, slot->bytes);
    }
    sent->reply_type = form->reply_type;
    to += form->bytes;
  }
  client->out_bytes = (size_t)(to - client->out);
}

static void end_element(struct client *client) {
  if (--client->elements_left == 0) client->replies++;
}

static void check_line(struct client *client) {
  const char *line = client->line;
  char expected = request_at(client, client->replies)->reply_type, type = line[0];
  long length = type == '$' || type == '*' ? strtol(line + 1, NULL, 10) : 0;
  bool is_right = type == '+' || type == ':' || type == '$' || type == '*';
  if (client->elements_left == 0) {
    client->elements_left = 1;
    is_right &= expected == 0 || type == expected;
    is_right &= expected != '$' || length == (long)value_bytes || (length == -1 && keys_expire);
  }
  if (!is_right) fail("wrong reply: %.*s", (int)strcspn(line, "\r\n"), line);
  if (type == '$' && length >= 0) {
    client->bulk_bytes = client->bulk_left = length + CRLF_BYTES;
    return;
  }
  if (length > 0) client->elements_left += length;
  end_element(client);
}

/* Returns the number of bytes consumed. A long line is truncated. */
static size_t take_line(struct client *client, const char *bytes, size_t length) {
  for (size_t i = 0; i < length; i++) {
    if (bytes[i] == '\n') {
      client->line[client->line_bytes] = '\0';
      client->line_bytes = 0;
      check_line(client);
      return i + 1;
    }
    if (client->line_bytes < LINE_BYTES - 1) client->line[client->line_bytes++] = bytes[i];
  }
  return length;
}

static size_t take_bulk(struct client *client, const char *bytes, size_t length) {
  const struct sent *sent = request_at(client, client->replies);
  size_t at = (size_t)(client->bulk_bytes - client->bulk_left);
  size_t taken = length < (size_t)client->bulk_left ? length : (size_t)client->bulk_left;
  if (sent->reply_type == '$' && at < value_digits &&
      memcmp(bytes, sent->key + at, taken < value_digits - at ? taken : value_digits - at) != 0) {
    fail("wrong reply: not the value of key %.*s", KEY_DIGITS, sent->key);
  }
  client->bulk_left -= (long)taken;
  if (client->bulk_left == 0) end_element(client);
  return taken;
}

bool resp_check_replies(struct client *client, const char *bytes, size_t length) {
  for (size_t at = 0; at < length;) {
    if (client->replies == client->requests) fail("more replies than requests");
    at += (client->bulk_left > 0 ? take_bulk : take_line)(client, bytes + at, length - at);
  }
  return client->replies == client->requests;
}
