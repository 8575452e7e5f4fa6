import { describe, expect, it } from 'vitest';
import {
  checkKv,
  History,
  type KvCheckOptions,
  type KvGuarantees,
  type KvInput,
  type KvOutput,
  type KvWrite,
  recordKv,
} from '../../src/index.ts';

const RAFT: KvGuarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum'],
  atomic: 'store',
  conflicts: 'none',
};
const SIBLINGS: KvGuarantees = {
  reads: ['quorum', 'stale'],
  acks: ['quorum', 'one'],
  atomic: 'key',
  conflicts: 'siblings',
};
const LAST_WINS: KvGuarantees = { ...SIBLINGS, conflicts: 'last-wins' };
const MERGE: KvGuarantees = { ...SIBLINGS, conflicts: 'merge' };
const merge = (a: Uint8Array, b: Uint8Array): Uint8Array =>
  Uint8Array.from(new Set([...a, ...b])).sort();

/** An operation; without an output it is uncertain. */
type Step = readonly [KvInput, KvOutput?];

const batch = (writes: KvWrite[], output?: KvOutput, more: object = {}): Step => {
  const input: KvInput = { kind: 'write', writes, ack: 'quorum', ...more };
  return output === undefined ? [input] : [input, output];
};
/** Writes `value` to the key `k`. Its version is the value in upper case. */
const put = (value: string, write: Partial<KvWrite> = {}, more: object = {}): Step =>
  batch([{ type: 'put', key: 'k', value, ...write }], { version: value.toUpperCase() }, more);
const remove = (write: Partial<KvWrite> = {}, more: object = {}): Step =>
  batch([{ type: 'delete', key: 'k', ...write }], {}, more);
const uncertain = ([input]: Step): Step => [input];
const failed = ([input]: Step, error: KvOutput['error'] = 'KV_CONFLICT'): Step => [
  input,
  { error },
];
const entry = (value: string, key = 'k') => ({ key, value, version: value.toUpperCase() });
const get = (consistency: string, values: string[], more: object = {}): Step => {
  const siblings =
    values.length > 1 ? { siblings: values, version: values.join('+').toUpperCase() } : {};
  return [
    { kind: 'get', key: 'k', consistency, ...more },
    { entries: values.slice(0, 1).map((value) => ({ ...entry(value), ...siblings })) },
  ];
};
const range = (entries: ReturnType<typeof entry>[], more = false): Step => [
  { kind: 'range', bounds: {}, consistency: 'linearizable' },
  { entries, more },
];
const pair = batch(
  ['x', 'y'].map((key) => ({ type: 'put', key, value: 'a' })),
  { version: 'A' },
);

function check(guarantees: KvGuarantees, steps: Step[], options: KvCheckOptions = {}) {
  const history = new History<KvInput, KvOutput>();
  for (const [input, output] of steps) {
    const call = history.call(input);
    if (output !== undefined) call.returned(output);
  }
  return checkKv(history.operations, guarantees, { merge, ...options });
}

const LINEAR = 'linearizable';
const session = { session: 1 };
const fenceA = { fence: [{ key: 'k', version: 'A' }] };

describe('checkKv', () => {
  it.each<[string, KvGuarantees, Step[], KvCheckOptions?]>([
    [
      'conditions that hold and fail',
      RAFT,
      [
        put('a', { if: 'absent' }),
        failed(put('b', { if: 'absent' })),
        put('c', { if: { version: 'A' } }),
        failed(get(LINEAR, [], fenceA), 'KV_FENCED'),
        get(LINEAR, ['c']),
      ],
    ],
    [
      'an uncertain put that applies late',
      RAFT,
      [
        uncertain(put('a')),
        put('b'),
        get(LINEAR, ['b']),
        get(LINEAR, ['a']),
        put('c', { if: { version: 'A' } }),
      ],
    ],
    ['an uncertain put that never applies', RAFT, [uncertain(put('a')), get(LINEAR, [])]],
    ['an old value in a stale read', RAFT, [put('a'), remove(), get('stale', ['a'])]],
    [
      'an old value in another session',
      RAFT,
      [put('a'), put('b', {}, session), get('session', ['a'], { session: 2 })],
    ],
    ['a page that ends early and says so', RAFT, [pair, range([entry('a', 'x')], true)]],
    [
      'a page that is no snapshot across shards',
      { ...RAFT, atomic: 'shard' },
      [uncertain(pair), range([entry('a', 'y')])],
    ],
    [
      'a quorum read that misses a write with ack one',
      SIBLINGS,
      [put('a', {}, { ack: 'one' }), get('quorum', [])],
    ],
    [
      'quorum reads that waver on an uncertain put',
      SIBLINGS,
      [uncertain(put('a')), get('quorum', ['a']), get('quorum', [])],
    ],
    [
      'resolved siblings',
      SIBLINGS,
      [
        put('a'),
        put('b'),
        get('quorum', ['b', 'a']),
        put('c', { replaces: 'B+A' }),
        get('quorum', ['c']),
      ],
    ],
    [
      'a value replaced by an uncertain delete',
      SIBLINGS,
      [put('a'), uncertain(remove()), get('quorum', [])],
    ],
    [
      'a value written again after its delete',
      SIBLINGS,
      [put('a'), remove(), put('a'), get('quorum', ['a'])],
    ],
    [
      'a later put that loses to a fast clock',
      LAST_WINS,
      [put('a', {}, { node: 1 }), put('b', {}, { node: 2 }), get('quorum', ['a'])],
    ],
    [
      'a merged value',
      MERGE,
      [
        put('a'),
        put('b'),
        get('quorum', ['ab']),
        put('c', { replaces: 'AB' }),
        get('quorum', ['c']),
      ],
    ],
  ])('accepts %s', (_, guarantees, steps, options) => {
    expect(check(guarantees, steps, options)).toMatchObject({ verdict: 'kept', violations: [] });
  });

  it.each<[string, string, KvGuarantees, Step[], KvCheckOptions?]>([
    [
      'not-linearizable',
      'two winners of a condition',
      RAFT,
      [put('a', { if: 'absent' }), put('b', { if: 'absent' })],
    ],
    [
      'not-linearizable',
      'a conflict without a cause',
      RAFT,
      [put('a'), failed(put('b', { if: { version: 'A' } }))],
    ],
    ['not-linearizable', 'an ignored fence', RAFT, [put('a'), put('b'), put('c', {}, fenceA)]],
    [
      'not-linearizable',
      'half of an uncertain batch',
      RAFT,
      [uncertain(pair), range([entry('a', 'y')])],
    ],
    [
      'not-linearizable',
      'an uncertain put that applies twice',
      RAFT,
      [uncertain(put('a')), get(LINEAR, ['a']), put('b'), get(LINEAR, ['a'])],
    ],
    ['lost-write', 'a short page', RAFT, [pair, range([entry('a', 'x')])]],
    [
      'invalid-page',
      'a page out of order',
      RAFT,
      [pair, range([entry('a', 'y'), entry('a', 'x')])],
    ],
    [
      'invented-value',
      'the value of a failed put',
      RAFT,
      [failed(put('a', { if: 'exists' })), get('stale', ['a'])],
    ],
    ['invented-value', 'a value from the future', SIBLINGS, [get('stale', ['a']), put('a')]],
    ['invented-value', 'a merge with an unwritten part', MERGE, [put('a'), get('stale', ['az'])]],
    [
      'lost-write',
      'a session that misses its write',
      RAFT,
      [put('a', {}, session), get('session', [], session)],
    ],
    [
      'stale-read',
      'a session that goes back in time',
      RAFT,
      [put('a'), put('b'), get('session', ['b'], session), get('session', ['a'], session)],
    ],
    ['lost-write', 'a dropped sibling', SIBLINGS, [put('a'), put('b'), get('quorum', ['b'])]],
    [
      'lost-write',
      'a delete of an unseen sibling',
      SIBLINGS,
      [put('a'), put('b'), remove({ replaces: 'A' }), get('quorum', [])],
    ],
    ['lost-write', 'an incomplete merge', MERGE, [put('a'), put('b'), get('quorum', ['b'])]],
    [
      'lost-write',
      'a write missing after convergence',
      LAST_WINS,
      [put('a'), get('stale', [])],
      { settledFrom: 1 },
    ],
    [
      'stale-read',
      'a replaced sibling',
      SIBLINGS,
      [put('a'), put('b', { replaces: 'A' }), get('quorum', ['b', 'a'])],
    ],
    [
      'stale-read',
      'a node that reorders its own puts',
      LAST_WINS,
      [put('a', {}, { node: 1 }), put('b', {}, { node: 1 }), get('quorum', ['a'])],
    ],
    [
      'deleted-value',
      'a resurrected sibling',
      SIBLINGS,
      [put('a'), remove(), get('quorum', ['a'])],
    ],
    [
      'deleted-value',
      'a resurrected uncertain put',
      SIBLINGS,
      [uncertain(put('a')), get('stale', ['a']), remove({ replaces: 'A' }), get('quorum', ['a'])],
    ],
    [
      'deleted-value',
      'a resurrected part of a merge',
      MERGE,
      [put('a'), remove(), put('b'), get('quorum', ['ab'])],
    ],
    ['recurring-version', 'a reused version', SIBLINGS, [put('a'), remove(), put('A')]],
    [
      'diverged',
      'replicas that disagree',
      LAST_WINS,
      [put('a'), put('b'), get('stale', ['a']), get('stale', ['b'])],
      { settledFrom: 2 },
    ],
  ])('reports %s for %s', (kind, _, guarantees, steps, options) => {
    const { verdict, violations } = check(guarantees, steps, options);
    expect(verdict).toBe('violated');
    expect(violations.map((violation) => violation.kind)).toContain(kind);
  });

  it('does not pass a history that it could not check', () => {
    expect(check(RAFT, [put('a'), put('b'), put('c')], { maxSteps: 1 }).verdict).toBe('undecided');
    expect(() => check(RAFT, [])).toThrow(/proves too little/);
    expect(() => checkKv([], MERGE)).toThrow(/merge function/);
  });
});

describe('recordKv', () => {
  it('keeps conflicts and uncertain writes, and drops calls that had no effect', async () => {
    const fail = async (code: string): Promise<never> => {
      throw Object.assign(new Error(code), { code });
    };
    const store = {
      guarantees: RAFT,
      get: fail,
      range: fail,
      delete: fail,
      batch: fail,
      put: async (_key: string, _value: Uint8Array) => 'v1',
      status: () => 'ready',
    };
    const history = new History<KvInput, KvOutput>();
    const kv = recordKv(store, history, 'client');
    expect(await kv.put('é', Uint8Array.of(0xff))).toBe('v1');
    for (const code of ['KV_CONFLICT', 'KV_UNAVAILABLE', 'KV_UNCERTAIN', 'ECONNRESET'])
      await expect(kv.delete(code)).rejects.toMatchObject({ code });
    await expect(kv.get('KV_UNAVAILABLE')).rejects.toThrow();
    expect(() => recordKv({} as never, history)).toThrow(TypeError);
    expect(() => recordKv(store, [] as never)).toThrow(TypeError);
    expect(kv.status()).toBe('ready');
    expect(history.operations).toMatchObject([
      {
        input: { writes: [{ key: '\xc3\xa9', value: '\xff' }], ack: 'quorum' },
        output: { version: 'v1' },
        process: 'client',
      },
      { output: { error: 'KV_CONFLICT' } },
      { input: { writes: [{ key: 'KV_UNCERTAIN' }] }, returnAt: undefined },
      { input: { writes: [{ key: 'ECONNRESET' }] }, returnAt: undefined },
    ]);
  });
});
