-- Injects the fault that the fault map holds for a route, such as "id=f1,until=1767225600,kind=latency,arg=500".
local LONGEST_S = 300 -- a fault that would end later is ignored, so that every fault soon expires by itself
local HANG_MS = "3000"
local plans = Map.new(os.getenv("FAULT_PROXY_MAP"), Map._str)
local standing_ms = tonumber(os.getenv("STANDING_LATENCY_MS") or "0")
local call_counts = {} -- the number of matching calls so far, by fault id

local function begins_with(text, beginning)
  return text:sub(1, #beginning) == beginning
end

-- Return the fault that applies to this call, or nil.
local function plan_for(txn)
  local plan = {}
  for name, value in (plans:lookup(txn.f:fe_name()) or ""):gmatch("([%w]+)=([^,]+)") do plan[name] = value end
  local left_s = (tonumber(plan["until"]) or 0) - os.time() -- HAProxy's own clock lags after a pause
  if not plan.id or left_s <= 0 or left_s > LONGEST_S then return nil end
  if plan.match and not begins_with(txn.sf:path(), plan.match) then return nil end
  local who = txn.sf:req_fhdr("x-correlation-id")
  if who == "" then who = txn.sf:req_fhdr("x-request-id") end
  if plan.who and not begins_with(who, plan.who) then return nil end
  call_counts[plan.id] = (call_counts[plan.id] or 0) + 1
  local turn = call_counts[plan.id] / tonumber(plan.every or "1")
  if turn % 1 ~= 0 or turn > (tonumber(plan.count) or math.huge) then return nil end
  return plan
end

local function respond(txn, status, headers, body)
  local lists = {}
  for name, value in pairs(headers) do lists[name] = {value} end
  txn:done(txn:reply{status = status, headers = lists, body = body})
end

-- Return a fault's gRPC status. The fault gives either a gRPC code, or an HTTP status so that it suits any service.
local function grpc_code(plan)
  local code = plan.kind == "status" and tonumber(plan.arg) or plan.kind == "malformed" and 500 or 503
  if code < 100 then return tostring(code) end
  return code == 500 and "13" or "14" -- INTERNAL, UNAVAILABLE
end

core.register_action("fault", {"http-req"}, function(txn)
  if standing_ms > 0 then core.msleep(standing_ms) end
  local plan = plan_for(txn)
  if not plan then return end
  txn:set_var("txn.fault", plan.id)
  txn:set_var("txn.kind", plan.kind) -- haproxy.cfg completes `lost`, and for HTTP also `cut` and `hang`
  if plan.kind == "latency" then core.msleep(tonumber(plan.arg)) end
  if plan.kind == "hang" then core.msleep(tonumber(plan.arg or HANG_MS)) end
  if plan.kind == "latency" or plan.kind == "lost" then return end
  if begins_with(txn.sf:req_fhdr("content-type"), "application/grpc") then
    respond(txn, 200, {["content-type"] = "application/grpc", ["grpc-status"] = grpc_code(plan)}, "")
  elseif plan.kind == "malformed" then
    respond(txn, 200, {["content-type"] = "application/json"}, '{"productId": "1')
  elseif plan.kind == "status" then
    respond(txn, tonumber(plan.arg), {["content-type"] = "application/json"},
      '{"error":{"code":"planned_fault","message":"A planned fault.","details":{}}}')
  end
end)
