-- Runs a script as Redis does: read-only libraries, no undefined globals, and line numbers in errors. The host passes
-- the libraries, source, KEYS and ARGV. Returns a status ("done", "failed" or "malformed") and the result.

local host = ...
local error, type, tostring, setmetatable, rawget = error, type, tostring, setmetatable, rawget
local pcall, xpcall, select, loadstring, setfenv = pcall, xpcall, select, loadstring, setfenv
local tonumber, lower, match = tonumber, string.lower, string.match

-- Redis loads no bytecode, which starts with an escape character. Forged bytecode would crash the interpreter.
local load_unchecked = loadstring
loadstring = function(source, ...)
  if type(source) == "string" and match(source, "^\27") then
    return nil, "unexpected symbol near 'char(27)'"
  end
  return load_unchecked(source, ...)
end

local function reject_write()
  error("Attempt to modify a readonly table", 2)
end

local function read_only(library)
  return setmetatable({}, { __index = library, __newindex = reject_write, __metatable = false })
end

local environment
local globals = {
  _VERSION = _VERSION, KEYS = host.keys, ARGV = host.arguments,
  assert = assert, error = error, gcinfo = gcinfo, getmetatable = getmetatable,
  ipairs = ipairs, next = next, pairs = pairs, rawequal = rawequal, rawget = rawget, rawset = rawset, select = select,
  setmetatable = setmetatable, type = type, unpack = unpack,
  math = read_only(math), string = read_only(string), table = read_only(table),
}
for name, library in pairs(host.libraries) do
  globals[name] = read_only(library)
end
for name, value in pairs(host.math) do
  math[name] = value
end

-- The maximum stack depth searched for the script's frame.
local MAX_DEPTH = 16

-- A failed redis.call raises a table, but the script's pcall must return only its message.
local function unwrap_error(succeeded, ...)
  local failure = ...
  if not succeeded and type(failure) == "table" and type(rawget(failure, "err")) == "string" then
    return false, failure.err
  end
  return succeeded, ...
end
globals.pcall = function(...)
  return unwrap_error(pcall(...))
end

-- The interpreter calls a failing message handler until the stack overflows, which the meter's hook must not see.
globals.xpcall = function(body, handler)
  return xpcall(body, function(failure)
    return (select(2, pcall(handler, failure)))
  end)
end

-- Nothing is collected, so the memory limit also stops a script that spends its time building large strings.
collectgarbage("stop")
globals.collectgarbage = function(option)
  return option == "count" and collectgarbage("count") or 0
end

local function sandboxed(chunk, ...)
  if chunk then
    setfenv(chunk, environment)
  end
  return chunk, ...
end
globals.loadstring = function(...)
  return sandboxed(loadstring(...))
end
-- The built-in function would call the reader from within the parser, where it cannot be stopped.
globals.load = function(reader, name)
  if type(reader) ~= "function" then
    error("bad argument #1 to 'load' (function expected, got " .. type(reader) .. ")", 2)
  end
  local pieces = {}
  while true do
    local succeeded, piece = pcall(reader)
    if not succeeded then
      return nil, piece
    elseif piece == nil or piece == "" then
      return sandboxed(loadstring(table.concat(pieces), name or "=(load)"))
    elseif type(piece) ~= "string" and type(piece) ~= "number" then
      return nil, "reader function must return a string"
    end
    pieces[#pieces + 1] = piece
  end
end

environment = setmetatable({}, {
  __index = function(_, name)
    local value = globals[name]
    if value == nil then
      error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
    end
    return value
  end,
  __newindex = reject_write,
  __metatable = false,
})
globals._G = environment

-- Tables and functions format as their address, which is not deterministic.
globals.tostring = function(...)
  local text, kind = tostring(...), type((...))
  if (kind == "table" or kind == "function" or kind == "thread") and match(text, "^" .. kind .. ": ") then
    host.reject_address()
  end
  return text
end

-- C's strtod also accepts these.
local special = { inf = math.huge, infinity = math.huge, nan = host.nan }
globals.tonumber = function(...)
  local number = tonumber(...)
  local text = ...
  if number or type(text) ~= "string" or select("#", ...) > 1 then
    return number
  end
  local sign, word = match(lower(text), "^%s*([+-]?)(%a+)%s*$")
  local value = special[word or ""]
  return value and (sign == "-" and -value or value)
end

-- Returns the current line at a stack level, if it is in the script. Parses the position prefix that `error` adds.
local function line_at(level)
  local _, position = pcall(error, "", level + 2)
  return tonumber(match(position, "^user_script:(%d+):"))
end

-- Attaches the line of the innermost script frame to an error.
local function with_line(failure)
  if type(failure) ~= "table" then
    failure = { err = "ERR " .. tostring(failure) }
  end
  local line
  for level = 2, MAX_DEPTH do
    line = line or line_at(level)
  end
  local text = rawget(failure, "err")
  return { err = type(text) == "string" and text or "ERR unknown error", line = line }
end

local chunk, message = loadstring(host.source, "@user_script")
if not chunk then
  return "malformed", message
end
setfenv(chunk, environment)
local finish = start_meter(host)
local succeeded, result = xpcall(chunk, with_line)
finish(result)
return succeeded and "done" or "failed", result
