# Prints the commands that fill a server for bench/start, in RESP. The same variables give the same commands.
#
#   data        mixed: JSON documents, sessions with a TTL, counters, small hashes, lists, sets and sorted sets,
#                      and one large sorted set and hash per 250 MB
#               small: strings of 64 bytes      large: strings of 1,000 bytes; neither can be compressed
#   part        base: new keys, whose RDB file is about the target size
#               aof: the target size in writes to random keys, half of which exist in the base
#   megabytes   the target size

function number(below) { return int(rand() * below) }

function bulk(text) { return "$" length(text) "\r\n" text "\r\n" }

function send(count, arguments) {
  printf "*%d\r\n%s", count, arguments
  sent += 4 + length(arguments)
}

function token(bytes) { return substr(noise, 1 + number(length(noise) - bytes), bytes) }

function word() { return words[number(WORDS)] }

function document(items,    text) {
  for (text = "["; items > 0; items--) text = text records[number(RECORDS)] (items > 1 ? "," : "]")
  return text
}

function prepare(    i, j, letters, piece) {
  letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
  for (i = 0; i < 1000; i++) {
    for (piece = ""; length(piece) < 1000; ) piece = piece substr(letters, 1 + number(64), 1)
    noise = noise piece
  }
  WORDS = 2000
  for (i = 0; i < WORDS; i++) for (j = 3 + number(7); j > 0; j--) words[i] = words[i] substr(letters, 1 + number(26), 1)
  RECORDS = 20000
  for (i = 0; i < RECORDS; i++) {
    records[i] = sprintf("{\"id\":%d,\"title\":\"%s %s\",\"price\":%.2f,\"currency\":\"EUR\",\"available\":%s,\"updated\":\"2025-%02d-%02dT%02d:00:00Z\"}",
      number(10000000), word(), word(), rand() * 500, number(4) ? "true" : "false", 1 + number(12), 1 + number(28), number(24))
  }
}

# Writes to key number n; n determines its type. `elements` is the element count for a collection.
function mixed(n, elements,    kind, i, arguments) {
  kind = n % 20
  if (kind < 7) {
    send(3, bulk("SET") bulk("page:" n) bulk(document(2 + number(16))))
  } else if (kind < 11) {
    send(5, bulk("SET") bulk("session:" n) bulk(token(96)) bulk("PXAT") bulk("41024448" (10000 + number(90000))))
  } else if (kind < 13) {
    send(3, bulk("INCRBY") bulk("views:" n) bulk(number(1000)))
  } else if (kind < 16) {
    for (i = 0; i < elements; i++) arguments = arguments bulk(words[number(24)]) bulk(i % 2 ? number(100000) : word() "@" word() ".example")
    send(2 + 2 * elements, bulk("HSET") bulk("user:" n) arguments)
  } else if (kind == 16) {
    for (i = 0; i < elements; i++) arguments = arguments bulk(records[number(RECORDS)])
    send(2 + elements, bulk("RPUSH") bulk("orders:" n) arguments)
  } else if (kind == 17) {
    for (i = 0; i < elements; i++) arguments = arguments bulk(n % 40 < 20 ? word() : number(1000000))
    send(2 + elements, bulk("SADD") bulk("tags:" n) arguments)
  } else if (kind == 18) {
    for (i = 0; i < elements; i++) arguments = arguments bulk(number(1000000)) bulk("item:" number(1000000))
    send(2 + 2 * elements, bulk("ZADD") bulk("recent:" n) arguments)
  } else {
    send(4, bulk("ZADD") bulk("ranking:" int(n / 1000000)) bulk(number(1000000)) bulk("user:" n))
    send(4, bulk("HSET") bulk("emails:" int(n / 1000000)) bulk("user:" n) bulk(word() "@" word() ".example"))
  }
}

function write(n, elements) {
  if (data == "mixed") mixed(n, elements)
  else send(3, bulk("SET") bulk("key:" n) bulk(token(data == "small" ? 64 : 1000)))
}

BEGIN {
  srand(1)
  prepare()
  rdb_bytes_per_key = data == "mixed" ? 307 : data == "small" ? 79 : 1015
  keys = int(megabytes * 1048576 / rdb_bytes_per_key)
  if (part == "base") for (key = 0; key < keys; key++) write(key, 4 + number(16))
  else while (sent < megabytes * 1048576) write(number(2 * keys), 1 + number(3))
}
