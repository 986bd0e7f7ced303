local place = redis.call('ZRANK', KEYS[2], ARGV[1])
if not place then
    return 0
end
for _, waiter in ipairs(redis.call('ZRANGE', KEYS[2], place + 1, -1)) do
    redis.call('ZINCRBY', KEYS[2], -tonumber(ARGV[2]), waiter)
end
redis.call('ZREM', KEYS[2], ARGV[1])
return redis.call('LREM', KEYS[1], 0, ARGV[1])
