-- Makes wrk send the requests of a file in turn, check each response, and print the result as a line of JSON.
-- Arguments: the method, the file, and a text that each response must contain. A line of the file has a path, a tab and a body.
local threads, requests, position, expected = {}, {}, 0, ""
-- Global, so that done() can read it from the thread.
failures = {}

function setup(thread)
  table.insert(threads, thread)
end

function init(args)
  for line in io.lines(args[2]) do
    local path, body = line:match("^(.-)\t(.*)$")
    table.insert(requests, wrk.format(args[1], path, {}, body ~= "" and body or nil))
  end
  expected = args[3] or ""
end

function request()
  position = position % #requests + 1
  return requests[position]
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
  print(string.format('{"operations":%d,"seconds":%f,"perSecond":%f,"p50":%f,"p99":%f,"max":%f,"errors":{%s}}',
    operations, seconds, operations / seconds, latency:percentile(50) / 1e3, latency:percentile(99) / 1e3, latency.max / 1e3,
    table.concat(errors, ",")))
end
