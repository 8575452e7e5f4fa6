/**
 * A sliding log whose policy comes with each request, as NestJS's throttler passes it. The state
 * belongs to the key alone, so a key keeps its hits when its `limit` or `ttl` changes.
 *
 * A key has groups of hits in the order of their expiry, or else a block. A hit joins a group that
 * expires when it does. With a limit above `MAX_GROUPS`, a new group lasts longer than the `ttl` by
 * a slack, so that later hits can join it and the size of a key does not grow with its limit. A hit
 * accepts twice its own slack, or a shrinking `ttl` ("until midnight") would add a group each time.
 *
 * {@link HitLog} and {@link HIT_LOG_SCRIPT} implement the same rules, in memory and on Redis.
 */
import type { Clock } from '@ds/clock';
import { Slots, type Usage } from '../key-table.ts';
import type { Decision } from '../limiter.ts';
import type { Reply, Step } from '../redis/client.ts';
import { scriptOf } from '../redis/script.ts';

const MAX_GROUPS = 100;

/** All three are integers. A `blockMs` of 0 starts no block. */
export interface HitPolicy {
  readonly limit: number;
  readonly ttlMs: number;
  readonly blockMs: number;
}

interface Hits {
  total: number;
  blockedUntilMs: number;
  readonly groups: { readonly expiryMs: number; count: number }[];
}

class HitTable implements Usage {
  readonly #hits: (Hits | undefined)[] = [];

  resize(): void {}

  clear(slot: number): void {
    this.#hits[slot] = undefined;
  }

  /** A blocked key is the last to be evicted. */
  used(slot: number, nowMs: number): number {
    const { total, blockedUntilMs } = this.current(slot, nowMs);
    return blockedUntilMs > nowMs ? Number.MAX_SAFE_INTEGER : total;
  }

  /** Returns the state of a slot, without the hits that have expired. */
  current(slot: number, nowMs: number): Hits {
    this.#hits[slot] ??= { total: 0, blockedUntilMs: 0, groups: [] };
    const hits = this.#hits[slot];
    const { groups } = hits;
    while (groups.length > 0 && groups[0]!.expiryMs <= nowMs) hits.total -= groups.shift()!.count;
    return hits;
  }
}

export class HitLog {
  readonly #clock: Clock;
  readonly #table = new HitTable();
  readonly #slots: Slots;

  constructor(clock: Clock, maxKeys: number) {
    this.#clock = clock;
    this.#slots = new Slots(this.#table, maxKeys);
  }

  decide(key: string, { limit, ttlMs, blockMs }: HitPolicy): Decision {
    const nowMs = Math.floor(this.#clock.monotonic());
    const hits = this.#table.current(this.#slots.claim(key, nowMs), nowMs);
    const { groups, total, blockedUntilMs } = hits;
    if (blockedUntilMs > nowMs) return denial(blockedUntilMs - nowMs);
    if (total >= limit && blockMs > 0) {
      // As in Nest's own storage, the key has its whole limit again after the block.
      Object.assign(hits, { total: 0, blockedUntilMs: nowMs + blockMs, groups: [] });
      return denial(blockMs);
    }

    const lastMs = groups.at(-1)?.expiryMs ?? nowMs;
    if (total >= limit) {
      // After the limit was lowered, several groups may have to expire.
      let left = total;
      const freeing = groups.find(({ count }) => (left -= count) < limit)!;
      return denial(freeing.expiryMs - nowMs, lastMs - nowMs);
    }

    const dueMs = nowMs + ttlMs;
    const slackMs = limit > MAX_GROUPS ? Math.floor(ttlMs / MAX_GROUPS) : 0;
    let at = groups.length;
    while (at > 0 && groups[at - 1]!.expiryMs >= dueMs) at -= 1;
    const next = groups[at];
    if (next !== undefined && next.expiryMs <= dueMs + 2 * slackMs) next.count += 1;
    else groups.splice(at, 0, { expiryMs: dueMs + slackMs, count: 1 });
    hits.total += 1;

    const remaining = limit - hits.total;
    return {
      allowed: true,
      remaining,
      retryAfterMs: 0,
      resetAfterMs: groups.at(-1)!.expiryMs - nowMs,
    };
  }
}

function denial(retryAfterMs: number, resetAfterMs = retryAfterMs): Decision {
  return { allowed: false, remaining: 0, retryAfterMs, resetAfterMs };
}

/**
 * The state consists of big-endian doubles: either the end of a block (8 bytes), or the total
 * followed by each group's expiry and count (8 bytes, and 16 per group). Lua's offsets start at 1.
 * The reply is a decision: `{ 1 if allowed, remaining, retryAfterMs, resetAfterMs }`. A probe gets
 * 0.
 */
const DECIDE = `
local function decide(key, state, _, how)
  if how == 'look' then return 0 end
  local ttl, blockMs = string.match(how, '^hit:(%d+):(%d+)')
  ttl, blockMs = tonumber(ttl), tonumber(blockMs)
  local blocked = state and #state == 8 and unpackTo('>d', state) - now or 0
  if blocked > 0 then return { 0, 0, blocked, blocked } end
  local total, groups, last = 0, '', now
  if state and #state > 8 and #state % 16 == 8 then
    local at = 9
    total = unpackTo('>d', state)
    while at < #state and unpackTo('>d', state, at) <= now do
      total, at = total - unpackTo('>d', state, at + 8), at + 16
    end
    groups = sub(state, at)
  end
  if total >= limit and blockMs > 0 then
    write(key, '', 0, blockMs)
    return { 0, 0, blockMs, blockMs }
  end
  if groups ~= '' then last = unpackTo('>d', groups, #groups - 15) end
  if total >= limit then
    for at = 1, #groups, 16 do
      local expiry, count = unpackTo('>dd', groups, at)
      total = total - count
      if total < limit then return { 0, 0, expiry - now, last - now } end
    end
  end
  local due, slack = now + ttl, limit > ${MAX_GROUPS} and math.floor(ttl / ${MAX_GROUPS}) or 0
  local at = #groups + 1
  while at > 1 and unpackTo('>d', groups, at - 16) >= due do at = at - 16 end
  local expiry, count, rest = due + slack, 0, at
  if at < #groups and unpackTo('>d', groups, at) <= due + 2 * slack then
    expiry, count, rest = unpackTo('>dd', groups, at)
  end
  groups = sub(groups, 1, at - 1) .. pack('>dd', expiry, count + 1) .. sub(groups, rest)
  last = max(last, expiry)
  return write(key, pack('>d', total + 1) .. groups, last - now, 0)
    or { 1, limit - total - 1, 0, last - now }
end`;

export const HIT_LOG_SCRIPT: string = /* @__PURE__ */ scriptOf({ ticksPerMs: 1 }, DECIDE);

export function stepOf(key: string, { limit, ttlMs, blockMs }: HitPolicy): Step {
  return { key, change: 1, how: `hit:${ttlMs}:${blockMs}`, limit, capacity: limit };
}

export function decisionOf(reply: Reply): Decision {
  const [allowed, remaining = 0, retryAfterMs = 0, resetAfterMs = 0] = reply as readonly number[];
  return { allowed: allowed === 1, remaining, retryAfterMs, resetAfterMs };
}
