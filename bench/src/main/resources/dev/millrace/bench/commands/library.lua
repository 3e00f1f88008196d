#!lua name=bench
redis.register_function{
  function_name = 'fetch',
  callback = function(keys) return redis.call('GET', keys[1]) end,
  flags = {'no-writes'},
}
