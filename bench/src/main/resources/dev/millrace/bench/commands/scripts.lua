-- @empty: the cost of a call
return 1

-- @limit: a rate limiter with a fixed window
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
return count

-- @unlock: releases a lock that the caller holds
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0

-- @window: a rate limiter with a sliding window
redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, ARGV[1] - 5000)
local count = redis.call('ZCARD', KEYS[1])
if count < 20 then redis.call('ZADD', KEYS[1], ARGV[1], ARGV[1]) end
redis.call('EXPIRE', KEYS[1], 600)
return count

-- @job: adds a job to a queue
local id = redis.call('INCR', KEYS[1])
local options = cjson.decode(ARGV[1])
redis.call('HSET', 'job:' .. id % 1000, 'data', ARGV[1], 'opts', cjson.encode(options), 'ts', id)
redis.call('LPUSH', KEYS[2], id)
redis.call('LTRIM', KEYS[2], 0, 999)
redis.call('XADD', KEYS[3], 'MAXLEN', '~', 1000, '*', 'event', 'added', 'id', id)
return id

-- @loop: only the interpreter
local sum = 0
for i = 1, 1000 do sum = sum + i % 7 end
return sum

-- @calls: many commands
local bytes = 0
for i = 1, 50 do bytes = bytes + #redis.call('GET', 's:' .. i) end
return bytes

-- @table: converts a reply to a table and encodes it as MessagePack
local flat, fields = redis.call('HGETALL', KEYS[1]), {}
for i = 1, #flat, 2 do fields[flat[i]] = flat[i + 1] end
return cmsgpack.pack(fields)

-- @codecs: converts nested tables between JSON and MessagePack
return cjson.encode(cmsgpack.unpack(cmsgpack.pack(cjson.decode(ARGV[1]))))

-- @text: the string and table libraries
local words = {}
for word in string.gmatch(ARGV[1], '%a+') do words[#words + 1] = string.upper(word) end
table.sort(words)
return string.format('%d:%s', #words, table.concat(words, ','))
