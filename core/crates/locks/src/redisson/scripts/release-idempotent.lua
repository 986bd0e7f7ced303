local latch_ms = tonumber(ARGV[3])
local answered = latch_ms > 0 and redis.call('GET', KEYS[3])
if answered then
    return tonumber(answered)
end
if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then
    return nil
end
local free = 0
if redis.call('HINCRBY', KEYS[1], ARGV[1], -1) > 0 then
    redis.call('PEXPIRE', KEYS[1], ARGV[2])
else
    redis.call('DEL', KEYS[1])
    redis.call('PUBLISH', KEYS[2], 'free')
    free = 1
end
if latch_ms > 0 then
    redis.call('SET', KEYS[3], free, 'PX', latch_ms)
end
return free
