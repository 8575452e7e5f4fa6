/** Each rule of rules.ts must notice its bug. */
import { importPatched } from '@ds/internal/planted';
import { expect, it, vi } from 'vitest';

// The middleware warns of the outages that some bugs cause.
vi.spyOn(console, 'warn').mockImplementation(() => {});

type Rules = typeof import('./rules.ts');
const RULES = new URL('./rules.ts', import.meta.url);

const BUGS: Record<
  string,
  readonly [rule: keyof Rules, file: string, find: string, replace: string]
> = {
  'the limit of a call is ignored': [
    'localHistories',
    'call-options.ts',
    'return { limit, burst };',
    'return own;',
  ],
  'a bucket keeps the pace of its first limit': [
    'localHistories',
    'algorithms/token-bucket.ts',
    'this.#paces[slot] = pace;',
    '',
  ],
  'rounding costs a large bucket its last token': [
    'localHistories',
    'algorithms/token-bucket.ts',
    'burst * unit <= MAX_DEBT ?',
    'true ?',
  ],
  'an owner counts each limit separately': [
    'distributedHistory',
    'leases/endpoint.ts',
    'policy && this.#tableOf(policy);',
    'policy && this.#tableOf([policy[0], policy[1] + policy[0], policy[2], policy[3]]);',
  ],
  'leased tokens serve any limit': [
    'loweredUnderLease',
    'leases/lease-client.ts',
    'return a.limit === b.limit && a.burst === b.burst;',
    'return true;',
  ],
  'a refund is spent although the key is overdrawn': [
    'loweredUnderLease',
    'leases/lease-client.ts',
    '!lease.isOverdrawn && ',
    '',
  ],
  'each process falls back to a limit of its own': [
    'ownerDies',
    'leases/distributed-limiter.ts',
    "whenUnavailable = 'deny' } = checked",
    "whenUnavailable = 'local' } = checked",
  ],
  'calls do not wait for the next owner': [
    'ownerDies',
    'leases/distributed-limiter.ts',
    'FAILOVER_MS = 6_000',
    'FAILOVER_MS = 500',
  ],
  'the middleware gives up during a failover': [
    'ownerDies',
    'http/rate-limit-request.ts',
    'timeoutMs = 10_000',
    'timeoutMs = 5_000',
  ],
  'a node serves no name that it has not opened': [
    'ownerDies',
    'leases/endpoints.ts',
    'return this.#open(name, ownership);\n    ownership',
    'return undefined;\n    ownership',
  ],
  'a limit that nobody serves is allowed': [
    'nobodyServes',
    'fallback.ts',
    'if (this.#allowsAll) return',
    'return',
  ],
  'a process prefetches all that it may need': [
    'callersAreKilled',
    'leases/lease-client.ts',
    'burst, expendable, growth',
    'burst, growth',
  ],
  'eviction samples neighbours': [
    'floodOfKeys',
    'key-table.ts',
    '(this.#hand + at) %',
    '(this.#hand + at / stride) %',
  ],
  'a quota writes only when it saves': [
    'shortProcesses',
    'quota.ts',
    'if (cost !== 0) this.#store',
    'if (false) this.#store',
  ],
  'a thrown redirect is a failure': [
    'redirectingLogins',
    'http/fetch.ts',
    '.catch(statusOfThrown)',
    '',
  ],
};

it.each(Object.entries(BUGS))('catches the bug: %s', async (_, [rule, file, find, replace]) => {
  const patched = await importPatched<Rules>(RULES, {
    file: `packages/ratelimit/src/${file}`,
    find,
    replace,
  });
  await expect(patched[rule](1)).rejects.toMatchObject({ code: 'ERR_ASSERTION' });
  await (await importPatched<Rules>(RULES))[rule](1);
});
