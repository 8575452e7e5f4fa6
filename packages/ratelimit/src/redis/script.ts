/**
 * The token bucket as one script, by the rules of algorithms/bucket.ts: debts and times are whole
 * numbers, and the time is the server's, so that the clocks of its clients do not matter.
 *
 * Count and expiry are written in one command. A key without an expiry, which somebody persisted or
 * restored, pays off its debt all the same and gets one with the next write. Should the server's
 * clock go back, the debt is paid off from there on. What is no bucket counts as a new one.
 *
 * KEYS: the buckets. ARGV: what to add to the debt, and `take`, `look` to see what would happen, or
 * `force` to take or give back all that fits; once for all keys, or for each of them.
 * Replies for each key the debt with what was taken, or, if that was too much, -1 less the debt as
 * it is. Where the server refuses to write, as it does without memory, it is the text of the error,
 * and the key has taken nothing.
 *
 * All buckets are read by one command, and what is written is kept for keys that come again: a
 * command takes most of the time that a decision costs the server.
 * The numbers of a limit stand in the script: read from ARGV they took a third of the time.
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
