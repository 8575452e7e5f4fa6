/**
 * The token bucket of algorithms/token-bucket.ts as a Lua script. Debts and times are integers. It
 * uses the server's clock, so client clocks do not matter.
 *
 * One command writes the debt and the expiry. A key that was persisted or restored without an
 * expiry still refills, and gets one on its next write. If the server's clock goes back, refilling
 * continues from the new time. A value that is not a bucket counts as a new bucket.
 *
 * KEYS: the buckets.
 * ARGV: the change in debt and a mode, either once for all keys or once per key. The modes are
 * `take`, `look` (dry run) and `force` (apply regardless of the limit).
 * Reply, per key: the new debt if allowed, or -1 minus the current debt if denied. If the server
 * rejects the write, for example when out of memory, the reply is the error text and nothing is
 * consumed.
 *
 * Commands dominate the cost, so one `MGET` reads all buckets, and written states are reused for
 * repeated keys. The policy's constants are inlined, because parsing them from ARGV costs a third
 * of the run time.
 */
import { type BucketSize, MAX_DEBT } from '../algorithms/token-bucket.ts';

export function scriptOf({ limit, full, refillPerMs }: BucketSize): string {
  const now =
    refillPerMs === limit
      ? 'time[1] * 1000 + math.floor(time[2] / 1000)'
      : 'time[1] * 1000000 + time[2]';
  return `
local pcall, pack, unpackTo = redis.pcall, struct.pack, struct.unpack
local max, ceil = math.max, math.ceil
local time = redis.call('TIME')
local now = ${now}
local states = {}
local function write(key, debt)
  local state, reply = false
  if debt > 0 then
    state = pack('>dd', debt, now)
    reply = pcall('PSETEX', key, ceil(debt / ${refillPerMs}), state)
  else
    reply = pcall('DEL', key)
  end
  if type(reply) == 'table' and reply.err then return reply.err end
  states[key] = state
  return debt
end
local function decide(key, state, change, how)
  local debt, at = 0, now
  if state and #state == 16 then
    debt, at = unpackTo('>dd', state)
    if now > at then debt = max(0, debt - (now - at) * ${limit}) end
  end
  local wanted = debt + change
  if how == 'force' then
    wanted = max(0, math.min(${MAX_DEBT}, wanted))
  elseif wanted > ${full} then
    if now < at then write(key, debt) end
    return -1 - debt
  elseif how == 'look' then
    return wanted
  end
  return write(key, wanted)
end
local replies = redis.call('MGET', unpack(KEYS))
local change, how = tonumber(ARGV[1]), ARGV[2]
for i, key in ipairs(KEYS) do
  if #ARGV > 2 then change, how = tonumber(ARGV[2 * i - 1]), ARGV[2 * i] end
  local state = states[key]
  if state == nil then state = replies[i] end
  replies[i] = decide(key, state, change, how)
end
return replies
`;
}
