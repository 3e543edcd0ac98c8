-- Makes wrk send the requests of a file in turn, check each response, and print the result as a line of JSON.
-- Arguments: the method, the file, the encoding of the value (none, bytes or base64), its size, the seconds at the start that do not count,
-- the seconds that count, and a text that each response must contain.
-- A line of the file has a path, and the parts of the body before and after the value, with tabs between them.
local ffi = require("ffi")
ffi.cdef("struct timeval { long seconds, micros; }; int gettimeofday(struct timeval *time, void *zone);")
ffi.cdef("int getpid(void); int kill(int pid, int signal);")
local SIGINT = 2
local BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

local threads, heads, tails, position, expected, randomValue = {}, {}, {}, 0, "", nil
local warmup, countsFrom, isEnding
-- Global, so that done() can read them from the thread.
failures, operations, seconds, duration, cpuAtStart = {}, 0, 0, 0, nil

local time = ffi.new("struct timeval")
local function now()
  ffi.C.gettimeofday(time, nil)
  return tonumber(time.seconds) + tonumber(time.micros) / 1e6
end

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
  randomValue, expected = randomValues(args[3], tonumber(args[4])), args[7] or ""
  local sample = randomValue()
  for line in io.lines(args[2]) do
    local path, before, after = line:match("^(.-)\t(.-)\t(.*)$")
    local body = before .. sample .. after
    local whole = wrk.format(args[1], path, {}, body ~= "" and body or nil)
    table.insert(heads, whole:sub(1, #whole - #sample - #after))
    table.insert(tails, after)
  end
  warmup, duration = tonumber(args[5]), tonumber(args[6])
end

function request()
  position = position % #heads + 1
  return heads[position] .. randomValue() .. tails[position]
end

-- The time runs from the first response, because on a busy machine the TLS handshakes can outlast a short measurement.
local function keepTime()
  countsFrom = countsFrom or now() + warmup
  seconds = now() - countsFrom
  if seconds >= duration and not isEnding then
    isEnding = true
    ffi.C.kill(ffi.C.getpid(), SIGINT)
  end
end

function response(status, _, body)
  keepTime()
  local failure
  if status < 200 or status > 299 then
    failure = "HTTP " .. status
  elseif not (body or ""):find(expected, 1, true) then
    failure = "a response without " .. expected
  end
  if failure then
    failures[failure] = (failures[failure] or 0) + 1
  elseif seconds >= 0 then
    cpuAtStart = cpuAtStart or os.clock()
    operations = operations + 1
  end
end

function done(summary, latency)
  local thread, errors = threads[1], {}
  for failure, count in pairs(thread:get("failures")) do
    table.insert(errors, string.format("%q:%d", failure, count))
  end
  for _, kind in ipairs({ "connect", "read", "write", "timeout" }) do
    if summary.errors[kind] > 0 then table.insert(errors, string.format('"socket error: %s":%d', kind, summary.errors[kind])) end
  end
  local operations, seconds = thread:get("operations"), math.max(thread:get("seconds"), thread:get("duration"))
  local cpuSeconds = os.clock() - (thread:get("cpuAtStart") or os.clock())
  print(string.format('{"operations":%d,"seconds":%f,"perSecond":%f,"p50":%f,"p99":%f,"max":%f,"wrk":{"requests":%d,"cpuSeconds":%f},"errors":{%s}}',
    operations, seconds, operations / seconds, latency:percentile(50) / 1e3, latency:percentile(99) / 1e3, latency.max / 1e3,
    summary.requests, cpuSeconds, table.concat(errors, ",")))
end
