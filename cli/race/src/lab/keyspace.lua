-- The operations of keyspace.rs. ARGV[1] names one, and the other arguments are its own.
local operations = {}
local result = {}

local function append(...)
  for _, value in ipairs({...}) do result[#result + 1] = value end
end

local function each_existing_key(visit)
  for database in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
    redis.call('SELECT', database)
    for _, key in ipairs(redis.call('KEYS', '*')) do visit(key, database) end
  end
end

-- The arguments are records of `width` values, which start with a database and a key.
local function each_given_key(width, visit)
  for index = 2, #ARGV, width do
    redis.call('SELECT', ARGV[index])
    visit(unpack(ARGV, index + 1, index + width - 1))
  end
end

function operations.snapshot()
  each_existing_key(function(key, database)
    local ttl = redis.call('PTTL', key)
    -- RESTORE takes 0 for a key without a TTL.
    if ttl ~= 0 then append(database, key, string.format('%d', math.max(ttl, 0)), redis.call('DUMP', key)) end
  end)
end

function operations.entries()
  local readers = {
    string = function(key) return {redis.call('GET', key)} end,
    hash = function(key) return redis.call('HGETALL', key) end,
    list = function(key) return redis.call('LRANGE', key, 0, -1) end,
    set = function(key) return redis.call('SMEMBERS', key) end,
    zset = function(key) return redis.call('ZRANGE', key, 0, -1, 'WITHSCORES') end,
    stream = function(key) return redis.call('XRANGE', key, '-', '+') end,
  }
  each_existing_key(function(key, database)
    local kind = redis.call('TYPE', key).ok
    append(tonumber(database), key, redis.call('PTTL', key), kind, readers[kind] and readers[kind](key) or {redis.call('DUMP', key)})
  end)
end

function operations.increase()
  each_given_key(3, function(key, amount) redis.pcall('INCRBY', key, amount) end)
end

function operations.restore()
  redis.call('FLUSHALL')
  each_given_key(4, function(key, ttl, value) redis.call('RESTORE', key, ttl, value) end)
end

function operations.keep_alive()
  each_existing_key(function(key)
    local ttl = redis.call('PTTL', key)
    if ttl >= 0 and ttl < 1000 then redis.call('PEXPIRE', key, 2000) end
  end)
end

function operations.observe()
  each_given_key(2, function(key)
    local value = redis.call('DUMP', key)
    append(value and redis.sha1hex(value) or '', redis.call('PTTL', key), redis.call('TYPE', key).ok)
  end)
end

function operations.delete()
  each_given_key(2, function(key) redis.call('DEL', key) end)
end

operations[ARGV[1]]()
return result
