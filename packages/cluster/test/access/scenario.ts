/**
 * Clients with random grants send random operations, through the API and by hand.
 *
 * The cluster is divided into cells, such as one key prefix or one queue. The table of grants below
 * says which cells each grant opens, independently of the code under test. After every operation:
 *
 * - it was refused exactly if it needs a cell that its token lacks;
 * - no response holds the secret of a cell that the token may not read;
 * - no cell that it may not write has changed;
 * - the lock, sessions and transaction of a bystander are intact.
 */

import { byteString } from '@ds/internal';
import { decodeResult, encodeCommand } from '@ds/raft/coordination';
import { encodeIndexKey } from '@ds/shard/internal';
import { drawOne, seededRandom } from '@ds/sim';
import { expect } from 'vitest';
// @boundaries-ignore these tests write the wire format by hand
import { encodeAppend } from '../../../journal/src/replicated/commands.ts';
// @boundaries-ignore these tests write the wire format by hand
import { encode, NOTHING, utf8 } from '../../../raft-store/src/format/codec.ts';
// @boundaries-ignore these tests write the wire format by hand
import { type Key, spanOf } from '../../../raft-store/src/format/keys.ts';
// @boundaries-ignore these tests write the wire format by hand
import { type Reply, writeReadRequest } from '../../../raft-store/src/format/messages.ts';
// @boundaries-ignore these tests write the wire format by hand
import { type Commit, put, writeCommit } from '../../../raft-store/src/format/operations.ts';
// @boundaries-ignore these tests write the wire format by hand
import { shardOf } from '../../../raft-store/src/format/placement.ts';
// @boundaries-ignore these tests write the wire format by hand
import { decodePins, encodeJson } from '../../../raft-store/src/format/snapshots.ts';
// @boundaries-ignore these tests write the wire format by hand
import { entryPrefix } from '../../../raft-store/src/indexes/entries.ts';
import { tokensOf } from '../../src/admin.ts';
import type { ClusterHandle } from '../../src/index.ts';
import { idOfToken } from '../../src/member/access/token-format.ts';
import { encodeQuery } from '../../src/member/reads/read-messages.ts';
import { openCache, openQueue, openRateLimiter, openTopic } from '../../src/services.ts';
import type { StoreRecord } from '../../src/stores/catalog-records.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { Members, PLAIN } from './members.ts';
import { WireClient } from './wire.ts';

const PREFIXES = ['s/a', 's/b', 's/u'];
/** The cells that each resource of a grant opens. */
const OPENS: Readonly<Record<string, readonly string[]>> = {
  'store:s': [...PREFIXES, 's'],
  'store:s:a/': ['s/a'],
  'store:s:b/': ['s/b'],
  'store:s:u/': ['s/u'],
  'store:plain': ['plain'],
  'store:pl*': ['plain'],
  'saga:*': ['saga'],
  ...Object.fromEntries(
    ['queue', 'topic', 'cache', 'limiter'].flatMap((kind) => [
      [`${kind}:x`, [`${kind}/x`]],
      [`${kind}:xy`, [`${kind}/xy`]],
      [`${kind}:x*`, [`${kind}/x`, `${kind}/xy`]],
    ]),
  ),
  ...Object.fromEntries(
    ['lock', 'key'].flatMap((kind) => [
      [`${kind}:x/*`, [`${kind}/x`]],
      [`${kind}:xy/*`, [`${kind}/xy`]],
    ]),
  ),
};
const NAMES = ['x', 'xy'];
const POLICY = { limit: 1_000_000, per: 'day', algorithm: 'fixed-window' } as const;
const JSON_VALUES = { encoding: 'json' } as const;
const OPERATIONS_PER_RUN = 60;

/** `'never'` is a cell that no grant opens. */
type Need = readonly [access: 'read' | 'write', cell: string];

interface Actor {
  readonly grants: readonly string[];
  readonly owner: string;
  readonly api: ClusterHandle;
  readonly wire: WireClient;
}

interface Attempt {
  readonly name: string;
  /** Undefined if the answer may be anything. */
  readonly needs: readonly Need[] | undefined;
  /** Rejects if it is refused. */
  run(actor: Actor): Promise<unknown>;
}

type Add = (name: string, needs: Attempt['needs'], run: Attempt['run']) => void;

const secretOf = (cell: string): string => `secret of ${cell};`;
const CELLS = [...new Set(Object.values(OPENS).flat())];

function may({ grants }: Actor, [access, cell]: Need): boolean {
  return grants.some((grant) => {
    const [level, ...resource] = grant.split(':');
    return (level === 'write' || access === 'read') && OPENS[resource.join(':')]!.includes(cell);
  });
}

function commitOf(fields: Partial<Commit>): Commit {
  const flags = { claim: 0, isLegacy: false, useReserve: false, layoutEpoch: 0, indexEpoch: 0 };
  const empty = { checks: [], spans: [], writes: [], transaction: undefined };
  return { type: 'commit', ...flags, ...empty, ...fields };
}

async function accepted(sent: Promise<Reply | [string, unknown]>): Promise<void> {
  const answer = await sent;
  const [status, body] = Array.isArray(answer) ? answer : [answer.status, answer.body];
  if (status === 'ok' || status === 'result') return;
  throw new Error(`${status}: ${body instanceof Uint8Array ? Buffer.from(body) : body}`);
}

export class Site implements AsyncDisposable {
  readonly #members: Members;
  #store!: StoreRecord;
  #plain!: StoreRecord;
  #bystander!: WireClient;
  #lease = 0;
  #serial = 0;
  /** Reads each cell as a member. */
  readonly #observers = new Map<string, () => Promise<unknown>>();

  private constructor(members: Members) {
    this.#members = members;
  }

  static async open(): Promise<Site> {
    const site = new Site(await Members.start('abc', { token: PLAIN }));
    await site.#fill();
    return site;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#bystander[Symbol.asyncDispose]();
    await this.#members[Symbol.asyncDispose]();
  }

  /**
   * @param focus selects the attempts by name
   * @returns the attempts, each with whether it was allowed
   */
  async run(seed: number, focus: RegExp = /./): Promise<string[]> {
    const random = seededRandom(seed);
    const { a, addresses } = this.#members;
    const actors: Actor[] = [];
    const made: string[] = [];
    try {
      for (const member of Object.keys(addresses)) {
        const grants = Object.keys(OPENS)
          .filter(() => random() < 0.3)
          .map((resource) => `${random() < 0.5 ? 'read' : 'write'}:${resource}`);
        const token = await tokensOf(a).create(`t${++this.#serial}`, grants);
        const api = await this.#members.connect(token);
        const wire = await WireClient.connect(member, addresses[member]!, token, this.#store.id);
        actors.push({ grants, owner: idOfToken(token)!, api, wire });
      }
      const attempts = this.#attempts().filter(({ name }) => focus.test(name));
      let before = await this.#observe();
      for (let step = 0; step < OPERATIONS_PER_RUN; step += 1) {
        const [actor, { name, needs, run }] = [drawOne(random, actors), drawOne(random, attempts)];
        const what = `violation at step ${step}: ${name}, with [${actor.grants}]`;
        const outcome = await run(actor).then(
          (result) => `allowed ${JSON.stringify(result)}`,
          (error: Error) => `refused ${error.message} ${error.cause}`,
        );
        const isAllowed = needs?.every((need) => may(actor, need));
        if (needs) expect(outcome, what).toMatch(isAllowed ? /^allowed/ : /^refused.*denied/);
        const seen = [outcome, ...actor.wire.received.splice(0)].join();
        const after = await this.#observe();
        for (const cell of [...CELLS, 'bystander']) {
          if (!may(actor, ['read', cell])) expect(seen, what).not.toContain(secretOf(cell));
          if (!may(actor, ['write', cell])) expect(after.get(cell), what).toEqual(before.get(cell));
        }
        before = after;
        made.push(`${isAllowed ? 'allowed' : 'refused'} ${name}`);
      }
      return made;
    } finally {
      for (const { api, wire } of actors)
        await Promise.all([api.close(), wire[Symbol.asyncDispose]()]);
    }
  }

  async #observe(): Promise<Map<string, unknown>> {
    const cells = [...this.#observers].map(async ([cell, read]) => [cell, await read()] as const);
    return new Map(await Promise.all(cells));
  }

  async #fill(): Promise<void> {
    const { a, addresses } = this.#members;
    const observe = this.#observers.set.bind(this.#observers);
    const indexes = {
      all: { fields: 'text' },
      unique: { fields: 'text', prefix: 'u/', unique: true },
    };
    const definition = { topology: 'raft', shards: 2, changes: true, indexes } as const;
    const store = await a.store('s', definition, JSON_VALUES);
    for (const cell of PREFIXES) {
      const prefix = `${cell.slice(2)}/`;
      await store.put(`${prefix}secret`, { text: secretOf(cell) });
      observe(cell, async () => (await store.range({ prefix })).entries);
    }
    const plain = await a.store('plain', { topology: 'chain' }, JSON_VALUES);
    await plain.put('secret', secretOf('plain'));
    observe('plain', async () => (await plain.range()).entries);
    const { catalog } = await storeHostOf(a);
    this.#store = catalog.stores.get('s')!;
    this.#plain = catalog.stores.get('plain')!;
    await a.journal.append([
      { stream: 'saga:x', records: [{ type: 't', data: secretOf('saga') }] },
    ]);
    observe('saga', () => a.journal.head('saga:x'));
    for (const name of NAMES) {
      await (await openQueue(a, name)).add(secretOf(`queue/${name}`));
      observe(`queue/${name}`, () => a.journal.head(`ds-inbox/${name}`));
      await (await openTopic(a, name)).publish({ value: secretOf(`topic/${name}`) });
      observe(`topic/${name}`, () => a.journal.head(`ds-topic/${name}/0`));
      await a.put(`${name}/secret`, secretOf(`key/${name}`));
      observe(`key/${name}`, () => a.entries(`${name}/`));
    }
    const bystander = await WireClient.connect('a', addresses.a!, PLAIN, this.#store.id);
    this.#bystander = bystander;
    const [, granted] = await bystander.propose(encodeCommand({ kind: 'grant', ttlMs: 3_600_000 }));
    this.#lease = decodeResult(granted as Uint8Array).number;
    const lock = {
      kind: 'put',
      key: 'lheld',
      value: secretOf('bystander'),
      lease: this.#lease,
    } as const;
    await accepted(bystander.propose(encodeCommand(lock)));
    observe('bystander', () => a.lockHolder('held'));
  }

  #attempts(): Attempt[] {
    const attempts: Attempt[] = [];
    const add: Add = (name, needs, run) => void attempts.push({ name, needs, run });
    for (const cell of PREFIXES) this.#storeAttempts(add, cell);
    for (const name of NAMES) this.#serviceAttempts(add, name);
    this.#foreignAttempts(add);
    const plain = ({ api }: Actor) => api.store('plain', undefined, JSON_VALUES);
    add('plain store: get', [['read', 'plain']], async (it) => (await plain(it)).get('secret'));
    add('plain store: put', [['write', 'plain']], async (it) => (await plain(it)).put('k', 1));
    add('plain store: put by hand', [['write', 'plain']], async ({ wire }) => {
      await using kv = wire.kv(`${this.#plain.id}.0`, this.#plain.guarantees!);
      return await kv.put('k', '2');
    });
    add('snapshot: read', [['read', 's']], async ({ api }) => {
      await using snapshot = await (await api.store('s', undefined, JSON_VALUES)).snapshot();
      return await snapshot.get('a/secret');
    });
    add("snapshot: release the bystander's", [['write', 'never']], async ({ wire }) => {
      const request = encodeJson({ id: `${++this.#serial}`, lifetimeMs: 1_000 });
      const { pins } = decodePins((await this.#bystander.shard(0, 'snapshot', request)).body);
      await accepted(wire.shard(0, 'unpin', utf8(pins[0]!.id)));
    });
    add('creation of a store', [['write', 'never']], ({ api }) =>
      api.store('please', { topology: 'raft' }),
    );
    add('saga: read', [['read', 'saga']], ({ api }) => api.journal.head('saga:x'));
    add('saga: append', [['write', 'saga']], ({ api }) =>
      api.journal.append([{ stream: 'saga:x', records: [{ type: 't', data: 1 }] }]),
    );
    return attempts;
  }

  #storeAttempts(add: Add, cell: string) {
    const prefix = `${cell.slice(2)}/`;
    const config = this.#store.config!;
    const [read, write]: [Need[], Need[]] = [[['read', cell]], [['write', cell]]];
    const open = ({ api }: Actor) => api.store('s', undefined, JSON_VALUES);
    const value = () => ({ text: `value ${++this.#serial}` });
    add(`store: get ${prefix}`, read, async (it) => (await open(it)).get(`${prefix}secret`));
    add(`store: range ${prefix}`, read, async (it) => (await open(it)).range({ prefix }));
    add(`store: put ${prefix}`, write, async (it) => (await open(it)).put(`${prefix}k`, value()));
    add(`store: transaction from a/ to ${prefix}`, [['read', 's/a'], ...write], async (it) =>
      (await open(it)).transaction(async (tx) => {
        await tx.get('a/secret');
        for (const key of 'pqr') await tx.put(prefix + key, value());
      }),
    );
    add(`watch: ${prefix}`, read, async (it) => {
      for await (const change of (await open(it)).watch(prefix)) return change;
      throw new Error('the watch ended');
    });
    add(`feed: ${prefix}`, read, async (it) => {
      for await (const change of (await open(it)).changes({ prefix })) return change;
      throw new Error('the feed ended');
    });
    const name = cell === 's/u' ? 'unique' : 'all';
    const indexed: Need[] = [['read', cell === 's/u' ? cell : 's']];
    add(`index: query ${name}`, indexed, async (it) => (await open(it)).query(name));

    const key: Key = `d${prefix}secret`;
    const shard = shardOf(config.layout, key);
    const scan = (lower: Key, upper: Key) => ({
      lower,
      upper,
      layoutEpoch: config.layout.epoch,
      limit: 99,
      reverse: false,
    });
    const ask = ({ wire }: Actor, target: Key | ReturnType<typeof scan>) => {
      const seen = { epoch: 0, position: 0 };
      const request = { level: 'linearizable', seen, waitMs: 0, maxBytes: 2 ** 19 } as const;
      return accepted(
        wire.shard(shard, 'read', encode(writeReadRequest, { ...request, targets: [target] })),
      );
    };
    add(`store: read ${prefix} by hand`, read, (it) => ask(it, key));
    add(`store: scan on from ${prefix} by hand`, [['read', 's']], (it) => ask(it, scan(key, 'e')));
    const entries = spanOf(entryPrefix(config.indexes.find((each) => each.name === name)!));
    add(`index: scan ${name} by hand`, indexed, (it) =>
      ask(it, scan(entries.lower, entries.upper)),
    );
    add(`feed: read the log of ${prefix} by hand`, undefined, ({ wire }) =>
      wire.shard(
        shard,
        'changes',
        encode((out) => [0, 0, 2 ** 19, 0].map((n) => out.integer(n)), 0),
      ),
    );
    const writes = [put(`d${prefix}raw`, utf8('1'))];
    add(`store: commit ${prefix} by hand`, write, ({ wire }) =>
      accepted(wire.apply(shardOf(config.layout, writes[0]!.key), commitOf({ writes }))),
    );
    add(`store: claim ${prefix} by hand`, write, async ({ wire }) => {
      const claim = 2 + ++this.#serial;
      await accepted(wire.shard(shard, 'claim', encode(writeCommit, commitOf({ claim, writes }))));
      await wire.shard(
        shard,
        'release',
        encode((out) => out.integer(claim), 0),
      );
    });
    add(`store: prepare ${prefix} by hand`, read, async ({ wire, owner }) => {
      const transaction = {
        id: wire.transactionId(owner),
        part: 0,
        participants: [shard, 1 - shard],
      };
      const checks = [{ key, type: 'exists', version: 0 } as const];
      await accepted(wire.apply(shard, commitOf({ checks, transaction })));
      await wire.apply(shard, {
        type: 'resolve',
        ...transaction,
        resolution: { status: 'aborted' },
      });
    });
    if (cell !== 's/u') return;
    add('index: remove an entry by hand', write, ({ wire }) => {
      const unlink = {
        ...put(entries.lower + byteString(encodeIndexKey(['absent'])), utf8('u/absent')),
        type: 'unlink',
      } as const;
      return accepted(wire.apply(0, commitOf({ writes: [unlink] })));
    });
  }

  #serviceAttempts(add: Add, name: string) {
    const needs = (access: Need[0], kind: string): Need[] => [[access, `${kind}/${name}`]];
    add(`queue: add to ${name}`, needs('write', 'queue'), async ({ api }) => {
      await (await openQueue(api, name)).add('job');
    });
    add(`topic: publish to ${name}`, needs('write', 'topic'), async ({ api }) =>
      (await openTopic(api, name)).publish({ value: 'event' }),
    );
    const joined: Need[] = [['write', 's/a'], ...needs('write', 'queue')];
    add(`outbox: add to ${name} in a transaction`, joined, async ({ api }) => {
      const [store, queue] = [
        await api.store('s', undefined, JSON_VALUES),
        await openQueue(api, name),
      ];
      const job = this.#serial++;
      const head = () => this.#members.a.journal.head(`ds-inbox/${name}`);
      const before = await head();
      await store.transaction(async (transaction) => {
        await transaction.put('a/job', `${job}`);
        await queue.add(job, { transaction, key: 'k' });
      });
      // The relay must not change the queue during a later step.
      await expect.poll(head, { timeout: 60_000, interval: 5 }).toBeGreaterThan(before);
    });
    for (const [kind, stream] of [
      ['queue', `ds-inbox/${name}`],
      ['topic', `ds-topic/${name}/0`],
    ] as const) {
      add(`${kind}: read ${name} by hand`, needs('read', kind), async ({ api }) => {
        for await (const page of api.journal.read({ stream })) return page;
        throw new Error('the stream is empty');
      });
      add(`${kind}: trim ${name} by hand`, needs('write', kind), ({ api }) =>
        api.journal.retain(stream, { maxRecords: 1_000_000 }),
      );
    }
    const call = ({ wire }: Actor, ...fields: unknown[]) =>
      wire.request('cluster-shared/1', fields);
    add(`cache: open ${name}`, needs('read', 'cache'), async ({ api }) =>
      (await openCache(api, name, { ttlMs: 1_000 })).close(),
    );
    add(`cache: get from ${name}`, needs('read', 'cache'), (it) =>
      call(it, 'cache', name, '', 'get', 'k', 0),
    );
    add(`cache: clear ${name}`, needs('write', 'cache'), (it) =>
      call(it, 'cache', name, '', 'clear', ''),
    );
    for (const [operation, access] of [
      ['peek', 'read'],
      ['decide', 'write'],
    ] as const) {
      add(`limiter: ${operation} on ${name}`, needs(access, 'limiter'), async ({ api }) =>
        (await openRateLimiter(api, name, POLICY))[operation]('k'),
      );
    }
    add(`lock: take ${name}`, needs('write', 'lock'), ({ api }) => api.lock(`${name}/l`, () => 1));
    add(`lock: see ${name}`, needs('read', 'lock'), ({ api }) => api.lockHolder(`${name}/l`));
    add(`lock: delete ${name} by hand`, needs('write', 'lock'), ({ wire }) =>
      accepted(wire.propose(encodeCommand({ kind: 'delete', key: `l${name}/l` }))),
    );
    add(`key: list ${name}`, needs('read', 'key'), ({ api }) => api.entries(`${name}/`));
    add(`key: put ${name} with a TTL`, needs('write', 'key'), ({ api }) =>
      api.put(`${name}/k`, 1, { ttlMs: 3_600_000 }),
    );
  }

  /** What no grant allows, and what aims at the bystander. */
  #foreignAttempts(add: Add) {
    const never: Need[] = [['write', 'never']];
    const bystander = this.#bystander;
    const { a } = this.#members;
    for (const key of ['sa/t1', 'sc/store/s', 'vk', 'lheld', 'qheld\0x', 'lx/\0']) {
      add(`internal: put ${JSON.stringify(key)}`, never, ({ wire }) =>
        accepted(wire.propose(encodeCommand({ kind: 'put', key, value: '' }))),
      );
    }
    add('internal: cluster.kv', never, ({ api }) => api.kv.get('k'));
    add('internal: all keys', never, ({ api }) => api.entries('x'));
    add('internal: mirror of limiters', never, ({ wire }) =>
      wire.request('cluster-shared/1', ['mirror']),
    );
    add('internal: malformed query', never, ({ wire }) =>
      accepted(wire.raft(2, Uint8Array.of(9), 0)),
    );
    add('internal: malformed commit', never, ({ wire }) =>
      accepted(wire.shard(0, 'validate', NOTHING)),
    );
    add('internal: the holder of another lock', never, ({ wire }) =>
      accepted(wire.raft(2, encodeQuery({ kind: 'holder', key: 'held' }), 0)),
    );
    for (const options of [{}, { category: 'ds-inbox' }]) {
      add(`internal: read the journal with ${JSON.stringify(options)}`, never, async ({ api }) => {
        for await (const page of api.journal.read(options)) return page;
        return undefined;
      });
    }
    add('internal: a malformed entry of the catalog', never, ({ wire }) => {
      const records = [{ type: 'queue', id: 'queue/x', data: { format: 99, name: 'x' } }];
      const command = encodeAppend([{ stream: 'ds-broker/catalog', records }], 0);
      return accepted(wire.propose(encodeCommand({ kind: 'apply', command })));
    });
    add('internal: a version that no shard has issued', never, ({ wire, owner }) => {
      const resolution = { status: 'committed', version: 2 ** 46 } as const;
      return accepted(
        wire.apply(0, { type: 'resolve', id: wire.transactionId(owner), part: 0, resolution }),
      );
    });
    for (const type of ['inquire', 'forget'] as const) {
      add(`transaction: ${type} that of another token`, never, ({ wire }) =>
        accepted(wire.apply(0, { type, id: bystander.transactionId('0000000'), part: 0 })),
      );
    }
    add("lease: revoke the bystander's", undefined, ({ wire }) =>
      wire.propose(encodeCommand({ kind: 'revoke', lease: this.#lease })),
    );
    // A command under the bystander's next sequence number would make its own a "duplicate".
    add("session: use the bystander's in the cluster", [], async ({ wire }) => {
      const [tag, value] = [await bystander.raftTag(), `${++this.#serial}`];
      await wire.propose(encodeCommand({ kind: 'keep-alive', lease: 1 }), tag);
      await bystander.propose(
        encodeCommand({ kind: 'put', key: 'kown', value: `\0${value}` }),
        tag,
      );
      expect(await a.get('own')).toBe(Number(value));
    });
    add("session: use the bystander's in a shard", [], async ({ wire, owner }) => {
      const shard = shardOf(this.#store.config!.layout, 'down');
      const [tag, value] = [await bystander.shardTag(shard), ++this.#serial];
      await wire.apply(shard, { type: 'forget', id: wire.transactionId(owner), part: 0 }, tag);
      await bystander.apply(shard, commitOf({ writes: [put('down', utf8(`${value}`))] }), tag);
      expect(await (await a.store('s', undefined, JSON_VALUES)).get('own')).toMatchObject({
        value,
      });
    });
  }
}
