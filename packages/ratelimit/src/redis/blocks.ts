/**
 * The Lua code for blocks. A block belongs to the name and the key, whatever the period or algorithm.
 *
 * So it is stored in the *name's key*: the key of a state without its suffix. That key is in the same
 * hash slot, but is not declared in KEYS, because a cluster rejects a call with a missing second key
 * while the slot migrates. Such a migration also keeps the script from reading it.
 *
 * A state therefore has a copy of the block's end, as of its last write. Another period may have lifted
 * or replaced that block since. To recognize such a copy, the name's key also holds the latest end that
 * it has ever had, and lasts until then. An end in a state counts only if it is later than that, as when
 * the block is stored only there.
 */
import type { Ticks } from '../policy.ts';
import { RESERVED_MS } from '../reservations.ts';

/**
 * Defines `nameKeys`, `nameValueOf(i)`, `blockedFor(value, endInState)` and `shareBlock(i, ticks)`.
 * The name's key counts in microseconds, because the periods of a name may have different ticks.
 */
export function sharedBlocks({ ticksPerMs }: Ticks, suffix: string): string {
  const usPerTick = 1_000 / ticksPerMs;
  return `
local nameKeys, nowUs = { unpack(keys) }, now * ${usPerTick}
for i = 1, #keys do nameKeys[i] = sub(keys[i], 1, ${-1 - suffix.length}) end
local nameValues = pcall('MGET', unpack(nameKeys))

local function nameValueOf(i)
  local value = states[nameKeys[i]]
  if value == nil then return nameValues[i] end
  return value
end

local function blockedFor(value, endInState)
  if value and #value == 17 then
    local ends, latest = unpackTo('>dd', value, 2)
    -- A copy is rounded up to a tick, and that of a very long block may be a little off.
    local isCopy = endInState * ${usPerTick} <= latest * (1 + 2 ^ -50) + ${usPerTick}
    if isCopy then return max(0, ceil((ends - nowUs) / ${usPerTick})) end
  end
  return max(0, endInState - now)
end

local function shareBlock(i, ticks)
  -- With an empty hash tag, a cluster may have the name's key on another node. The copy must do.
  if nameValues.err then return not string.find(keys[i], '^[^{]*{}') and nameValues.err end
  local value, latest = nameValueOf(i), 0
  if value and #value == 17 then latest = unpackTo('>d', value, 10) elseif ticks == 0 then return end
  local ends = ticks > 0 and nowUs + ticks * ${usPerTick} or 0
  latest = max(ends, latest)
  return write(nameKeys[i], 'B' .. pack('>dd', ends, latest), ceil((latest - nowUs) / 1000), 0)
end`;
}

/** Wraps `decide` for a limiter with `blockMs`. A block that cannot be written leaves the denial. */
export function blockingOnDenial(blockTicks: number, ticksPerMs: number): string {
  return `
local decideOnly = decide

local function groupsOf(open, changed, change)
  local stored, kept = pcall('MGET', open)[1] or '', {}
  local total, ends = change, now + ${RESERVED_MS * ticksPerMs}
  for at = 1, #stored - 23, 24 do
    local group, count, expiry = unpackTo('>ddd', stored, at)
    if expiry > now and group ~= changed then
      kept[#kept + 1] = sub(stored, at, at + 23)
    elseif expiry > now then
      total = total + count
      if change < 0 then ends = expiry end
    end
  end
  if total > 0 then kept[#kept + 1] = pack('>ddd', changed, total, ends) end
  return table.concat(kept)
end

local function changeOpen(open, group, change)
  local groups = groupsOf(open, group, change)
  if groups ~= '' then pcall('PSETEX', open, '${RESERVED_MS}', groups) else pcall('DEL', open) end
  hasWritten = true
end

local function decide(key, state, amount, how, i)
  local open = key .. ':open'
  if how == 'release' then
    changeOpen(open, amount, -1)
    return 0
  end

  local group = string.match(how, '^reserve:(.+)')
  if how ~= 'take' and not group then return decideOnly(key, state, amount, how, i) end
  local reply = decideOnly(key, state, amount, 'take', i)
  if type(reply) == 'string' then return reply end

  local outcome = outcomeOf(reply)
  if outcome == 'allowed' and group then
    changeOpen(open, tonumber(group), 1)
  elseif outcome == 'denied' and groupsOf(open, nil, 0) == '' then
    if type(decideOnly(key, state, ${blockTicks}, 'block', i)) ~= 'string' then
      return decideOnly(key, states[key], amount, 'look', i)
    end
  end
  return reply
end`;
}
