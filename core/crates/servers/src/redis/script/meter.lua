-- Charges a script for the size of the values that it handles. The sandbox counts instructions, but one instruction or
-- one call of a built-in function can take milliseconds on a large value. The surcharge, in instructions, accumulates
-- in `host.surcharge`. Hooks do the metering because wrappers would change the names and lines in error messages.

-- Starts metering. Returns a function that charges for the script's result.
local function start_meter(host)
  local getinfo, getlocal, setlocal, collectgarbage = debug.getinfo, debug.getlocal, debug.setlocal, collectgarbage
  local type, next, find, rep, unpack, encode = type, next, string.find, string.rep, unpack, host.libraries.cjson.encode
  local limit, max_value, max_depth = host.instructions, host.max_value, host.max_depth

  -- The number of bytes that a value can have without making every instruction more expensive.
  local SMALL = 4096
  -- The size in bytes of a table entry or a stack slot.
  local SLOT = 16

  -- The built-in functions that do not look inside their arguments. All others pay for them.
  local is_shallow = {
    [assert] = true, [getmetatable] = true, [ipairs] = true, [ipairs({})] = true, [next] = true, [pairs] = true,
    [pcall] = true, [rawget] = true, [rawset] = true, [select] = true, [setmetatable] = true, [type] = true,
    [xpcall] = true,
  }
  -- The functions that can go through another argument for each element of the first.
  local is_quadratic = {
    [find] = true, [string.match] = true, [string.gmatch] = true, [string.gfind or find] = true, [string.gsub] = true,
    [table.concat] = true,
  }

  local surcharge, is_stopped = 0, false
  -- An upper bound on the size of any value: the most that the script has allocated at once.
  local largest = host.largest_input
  local allocated = collectgarbage("count")

  local function stop()
    is_stopped = true
    debug.sethook()
    host.stop(largest > max_value)
  end

  local function charge(instructions)
    surcharge = surcharge + instructions
    host.surcharge = surcharge
    if not is_stopped and (surcharge > limit or largest > max_value) then
      stop()
    end
  end

  -- Charges for going through a value, and through its tables to the given depth. Returns its own size in bytes.
  local function traverse(value, depth)
    local size = 0
    charge(4)
    if type(value) == "string" then
      size = #value
    elseif type(value) == "table" and depth > 0 then
      for _, item in next, value do
        if is_stopped then break end
        size = size + SLOT
        traverse(item, depth - 1)
      end
      local metatable = not is_stopped and debug.getmetatable(value)
      size = size + (metatable and traverse(rawget(metatable, "__index"), depth) or 0)
    end
    charge(size / 4)
    return size
  end

  -- Returns whether the call three levels up the stack is `table.insert` without a position.
  local function is_append(func)
    return func == table.insert and not getlocal(4, 3)
  end

  -- Charges for the call that is about to start, two levels up the stack.
  local function charge_call()
    -- An error in a hook corrupts the interpreter, so the hook must be gone before it could overflow the stack. That
    -- also happens when a message handler fails again and again, as it does once the sandbox has tripped.
    if getinfo(host.max_nesting + 3, "") or host.has_tripped() then
      return stop()
    end
    local call = getinfo(3, "fS")
    local func = call.func
    -- Variable arguments take stack space, which is not counted as allocated.
    while getlocal(3, -math.ceil(largest / SLOT + 1)) do
      largest = 2 * largest + SLOT
    end
    charge(16 + (largest > SMALL and largest / 64 or 0))
    if call.what ~= "C" or is_shallow[func] or is_append(func) then
      return
    end
    local index, first = 1, 0
    while getlocal(3, index) and not is_stopped do
      local _, value = getlocal(3, index)
      local size = traverse(value, func == encode and max_depth or 1)
      if index == 1 then
        first = size
      elseif func == string.gsub and index == 3 and type(value) ~= "string" then
        -- A table or a function can supply any value for each match.
        charge(first * largest / 32)
      elseif is_quadratic[func] then
        -- The matcher counts its own steps, except within a balanced match.
        charge(first * (type(value) == "string" and find(value, "%b", 1, true) and first + size or size) / 32)
      elseif func == rep or func == unpack then
        -- Here, a number is a size.
        local count = tonumber(value) or 0
        largest = math.max(largest, math.abs(count) * (func == rep and math.max(first, 1) or SLOT))
        charge(math.abs(count) / 4)
      end
      index = index + 1
    end
    -- The script stops only at its next instruction, so make this call fail at once.
    if is_stopped then
      setlocal(3, 1, nil)
    end
  end

  debug.sethook(function(event)
    if event ~= "count" then
      charge_call()
      return
    end
    local now = collectgarbage("count")
    local growth = (now - allocated) * 1024
    allocated = now
    if growth > largest then
      largest = growth
    end
    if largest > SMALL then
      charge(largest / 512)
    end
  end, "c", host.check_interval)

  return function(result)
    traverse(result, max_depth)
  end
end

