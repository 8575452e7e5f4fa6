/** The `Kv` conformance suite for every topology, as a member and as a client. */
import type { Kv } from '@ds/kv';
import { kvConformance } from '@ds/kv/conformance';
import { afterAll, describe, it } from 'vitest';
import type { ClusterHandle, StoreDefinition } from '../../src/index.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const SHARDED = { shards: 2, partitionDelimiter: '/' } as const;
const MEMBERS = ['a', 'b', 'c'];

interface Case {
  readonly definition: StoreDefinition;
  /** Whether a transaction has run, after which plain writes read first. */
  readonly hasTransacted?: boolean;
}

const CASES: readonly Case[] = [
  { definition: { topology: 'single' } },
  { definition: { topology: 'raft' } },
  { definition: { topology: 'raft', engine: 'btree' }, hasTransacted: true },
  { definition: { topology: 'raft', splitAt: ['n'] }, hasTransacted: true },
  { definition: { topology: 'raft', ...SHARDED } },
  { definition: { topology: 'single-leader' } },
  { definition: { topology: 'single-leader', mode: 'asynchronous' } },
  { definition: { topology: 'single-leader', mode: 'synchronous', engine: 'btree', ...SHARDED } },
  { definition: { topology: 'chain' } },
  { definition: { topology: 'chain', engine: 'btree', ...SHARDED } },
  { definition: { topology: 'multi-leader' } },
  { definition: { topology: 'multi-leader', conflicts: { merge: 'union' }, replicas: 2 } },
  { definition: { topology: 'multi-leader', engine: 'btree', ...SHARDED } },
  { definition: { topology: 'leaderless' } },
  { definition: { topology: 'leaderless', conflicts: 'last-wins' } },
  { definition: { topology: 'leaderless', engine: 'btree', ...SHARDED } },
];

const union = (a: Uint8Array, b: Uint8Array): Uint8Array =>
  Uint8Array.from(new Set([...a, ...b])).sort();

for (const [number, { definition, hasTransacted }] of CASES.entries()) {
  const cluster = new SimulatedCluster({ options: () => ({ merges: { union } }) });
  const { world } = cluster;
  afterAll(() => cluster[Symbol.asyncDispose]());
  const a = await cluster.member('a');
  const first = await cluster.run(a.store('s', definition));
  if (hasTransacted) await cluster.run(first.transaction((tx) => tx.put('~', Uint8Array.of(1))));
  const router = await cluster.run(
    (await storeHostOf(a)).router('s', new AbortController().signal),
  );
  const prefixes = [...'abcdefghuvwxyz'].map((letter) => `${letter}/`);
  const distant = prefixes.find((each) => router?.shardOf(each) !== router?.shardOf('a/'));
  // Replicas that opened a moment apart find each other at their next retry.
  await world.runFor(3_000);
  await cluster.connect('x', ['a']);
  await cluster.connect('y', ['b']);
  const handleOf = async (id: string): Promise<Kv> => {
    const node = world.node<ClusterHandle>(id);
    while (node.state !== 'running') await elapse(10);
    return node.handle.store('s');
  };
  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const runner = {
    describe,
    it: (title: string, test: () => Promise<void>) => it(title, () => cluster.run(test())),
  };

  describe(`${JSON.stringify(definition)}${hasTransacted ? ' after a transaction' : ''}`, () => {
    for (const [role, self, others] of [
      ['a member', 'c', ['b', 'x']],
      ['a client', 'x', ['y', 'a']],
    ] as const) {
      // Each topology runs in both roles, and its variants take them in turn.
      const isVariant = Object.keys(definition).length > 1;
      if (isVariant && (number % 2 === 0) !== (role === 'a member')) continue;
      // The suite numbers its keys from zero, so each run gets prefixes of its own.
      const shards = [`a/${self}`, `${distant ?? 'z/'}${self}`] as const;
      kvConformance(runner, `as ${role}`, {
        guarantees: first.guarantees,
        merge: { a: 'a', b: 'b', merged: 'ab' },
        shards,
        async open() {
          const handles = await Promise.all([self, ...others].map(handleOf));
          return {
            kv: handles[0]!,
            others: handles.slice(1),
            async settle() {
              await elapse(300);
              if (definition.topology === 'leaderless') await a.stores.repair('s');
            },
            async reopen() {
              await world.node<ClusterHandle>(self).handle.close();
              world.crash(self, { disk: 'process' });
              world.restart(self);
              handles.push(await handleOf(self));
              if (MEMBERS.includes(self)) await elapse(5_000);
              return handles.at(-1)!;
            },
            close: async () => void (await Promise.all(handles.map((kv) => kv.close()))),
          };
        },
      });
    }
  });
}
