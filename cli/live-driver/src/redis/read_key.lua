-- Returns {key, type, expiry in Unix milliseconds or -1, value}, or nil if the key is missing. A cluster node cannot
-- read a key of another master, so that counts as missing. Before Redis 7, the expiry comes from PTTL.
local function read_key(key)
  local kind = redis.pcall('TYPE', key).ok or 'none'
  if kind == 'none' then return nil end
  local value = ''
  if kind == 'string' then value = redis.call('GET', key)
  elseif kind == 'hash' then value = redis.call('HGETALL', key)
  elseif kind == 'list' then value = redis.call('LRANGE', key, 0, -1)
  elseif kind == 'set' then value = redis.call('SMEMBERS', key)
  elseif kind == 'zset' then value = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
  end
  local expiry = redis.pcall('PEXPIRETIME', key)
  if type(expiry) ~= 'number' then
    local time = redis.call('TIME')
    expiry = redis.call('PTTL', key)
    if expiry >= 0 then expiry = expiry + time[1] * 1000 + math.floor(time[2] / 1000) end
  end
  return {key, kind, expiry, value}
end
