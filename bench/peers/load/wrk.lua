-- Makes wrk send the requests of a file in turn, check each response, and print the result as a line of JSON.
-- Arguments: the method, the file, the encoding of the value (none, bytes or base64), its size, and a text that each response must contain.
-- A line of the file has a path, and the parts of the body before and after the value, with tabs between them.
local ffi = require("ffi")
local BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

local threads, heads, tails, position, expected, randomValue = {}, {}, {}, 0, "", nil
-- Global, so that done() can read them from the thread.
failures, cpuAtStart = {}, 0

-- Returns a function that gives a new random value for each call.
local function randomValues(encoding, bytes)
  if encoding == "none" then return function() return "" end end
  local source = assert(io.open("/dev/urandom", "rb"))
  source:setvbuf("full", 65536)
  if encoding == "bytes" then return function() return source:read(bytes) end end
  -- Random base64 characters decode to random bytes.
  local length = math.ceil(bytes * 4 / 3)
  local text, padding = ffi.new("uint8_t[?]", length), ("="):rep(-length % 4)
  return function()
    local random = source:read(length)
    for i = 1, length do text[i - 1] = BASE64:byte(bit.band(random:byte(i), 63) + 1) end
    return ffi.string(text, length) .. padding
  end
end

function setup(thread)
  table.insert(threads, thread)
end

function init(args)
  randomValue, expected = randomValues(args[3], tonumber(args[4])), args[5] or ""
  local sample = randomValue()
  for line in io.lines(args[2]) do
    local path, before, after = line:match("^(.-)\t(.-)\t(.*)$")
    local body = before .. sample .. after
    local whole = wrk.format(args[1], path, {}, body ~= "" and body or nil)
    table.insert(heads, whole:sub(1, #whole - #sample - #after))
    table.insert(tails, after)
  end
  cpuAtStart = os.clock()
end

function request()
  position = position % #heads + 1
  return heads[position] .. randomValue() .. tails[position]
end

function response(status, _, body)
  local failure
  if status < 200 or status > 299 then
    failure = "HTTP " .. status
  elseif not (body or ""):find(expected, 1, true) then
    failure = "a response without " .. expected
  end
  if failure then failures[failure] = (failures[failure] or 0) + 1 end
end

function done(summary, latency)
  local errors, failed = {}, 0
  for failure, count in pairs(threads[1]:get("failures")) do
    table.insert(errors, string.format("%q:%d", failure, count))
    failed = failed + count
  end
  for _, kind in ipairs({ "connect", "read", "write", "timeout" }) do
    if summary.errors[kind] > 0 then table.insert(errors, string.format('"socket error: %s":%d', kind, summary.errors[kind])) end
  end
  local operations, seconds = summary.requests - failed, summary.duration / 1e6
  print(string.format('{"operations":%d,"seconds":%f,"perSecond":%f,"p50":%f,"p99":%f,"max":%f,"wrkCpuSeconds":%f,"errors":{%s}}',
    operations, seconds, operations / seconds, latency:percentile(50) / 1e3, latency:percentile(99) / 1e3, latency.max / 1e3,
    os.clock() - threads[1]:get("cpuAtStart"), table.concat(errors, ",")))
end
