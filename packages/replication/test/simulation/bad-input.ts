/** Misconfigured nodes and malformed messages. Each is rejected, and the stored data stays intact. */

import assert from 'node:assert/strict';
import { byteStore } from '@ds/internal';
import type { Transport } from '@ds/transport';
import { type LeaderlessOptions, openLeaderless } from '../../src/index.ts';
import type { ClusterOptions } from './cluster.ts';
import { Script } from './scripted-faults.ts';

/** A transport whose outgoing messages pass through `alter`. */
function altered(
  transport: Transport,
  alter: (message: unknown, send: (other: unknown) => void) => unknown,
): Transport {
  const channel: Transport['channel'] = (name, decode) => {
    const inner = transport.channel(name, decode);
    const send = inner.send.bind(inner);
    return overriding(inner, {
      send: (to, message) =>
        send(to, alter(message, (other) => send(to, other as typeof message)) as typeof message),
    });
  };
  return overriding(transport, { channel });
}

function overriding<T extends object>(target: T, members: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      const member: unknown = Reflect.get(Object.hasOwn(members, name) ? members : target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

/** Copies of `value` with one field, at any depth, replaced by `wrong`. */
function* variants(value: unknown, wrong: unknown): Iterable<unknown> {
  yield wrong;
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return;
  for (const [name, field] of Object.entries(value)) {
    for (const variant of variants(field, wrong)) {
      yield Object.assign(Array.isArray(value) ? [...value] : { ...value }, { [name]: variant });
    }
  }
}

/** Rewrites the protocol version in a handshake. */
function withNextProtocol(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (!Array.isArray(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([name, field]) => [name, withNextProtocol(field)]),
    );
  }
  if (value[3] !== 'hello') return value.map(withNextProtocol);
  const [protocol, ...rest] = value[4];
  return [...value.slice(0, 4), [protocol + 1, ...rest]];
}

/** Replaces `c` by a node with other options, which must neither get nor change any data. */
async function expectRejection(options: NonNullable<ClusterOptions['options']>): Promise<void> {
  let isForeign = false;
  const script = await Script.start({
    options: (id, defaults) => (id === 'c' && isForeign ? options(id, defaults) : {}),
  });
  await script.put('a', 'k', 'ours', { ack: 'all' });
  isForeign = true;
  script.replaceDisk('c');
  await script.world.runFor(100);
  await assert.rejects(script.put('c', 'k', 'theirs'), { code: 'KV_REJECTED' });
  await assert.rejects(script.values('c', 'k'), { code: 'KV_REJECTED' });
  await script.put('a', 'other', 'ours');
  isForeign = false;
  script.replaceDisk('c');
  await script.expectEverywhere('k', ['ours']);
}

export const BAD_INPUT: Readonly<Record<string, () => Promise<void>>> = {
  'a node of another cluster is rejected': () => expectRejection(() => ({ cluster: 'other' })),

  'a node with other quorums is rejected': () => expectRejection(() => ({ writeQuorum: 3 })),

  'a node of another protocol version is rejected': () =>
    expectRejection((_, { transport }) => ({
      transport: altered(transport, withNextProtocol),
    })),

  async "impossible quorums and another cluster's disk are rejected before anything is written"() {
    const opened: LeaderlessOptions[] = [];
    const script = await Script.start({
      options(_, defaults) {
        opened.push(defaults);
        return {};
      },
    });
    await script.put('a', 'k', 'ours', { ack: 'all' });
    await script.run(script.node('a').close());
    const options = opened[0]!;
    const before = [...byteStore(options.store).range()];
    for (const quorums of [
      { readQuorum: 1, writeQuorum: 2 },
      { readQuorum: 4 },
      { writeQuorum: 4 },
      { writeQuorum: 0 },
      { replicas: 4 },
    ]) {
      await assert.rejects(openLeaderless({ ...options, ...quorums }), RangeError);
    }
    await assert.rejects(openLeaderless({ ...options, cluster: 'other' }), { code: 'KV_REJECTED' });
    assert.deepEqual([...byteStore(options.store).range()], before);
    await assert.rejects(script.node('b').setView({ epoch: 2, nodes: ['b', 'c'] }), RangeError);
    assert.deepEqual(await script.values('b', 'k'), ['ours']);
  },

  async 'malformed messages are dropped'() {
    const sent: [message: unknown, send: (other: unknown) => void][] = [];
    const alter = (...args: (typeof sent)[number]): unknown => {
      sent.push([structuredClone(args[0]), args[1]]);
      return args[0];
    };
    const script = await Script.start({
      options: (id, { transport }) => (id === 'c' ? { transport: altered(transport, alter) } : {}),
    });
    await script.put('c', 'k', 'ours');
    await script.put('a', 'deleted', 'value');
    await script.run(script.node('c').delete('deleted'));
    await script.run(script.node('c').range());
    await script.repair(['c']);
    // Each message of `c` is sent again, with one field at a time of a type that no field has.
    let malformed = 0;
    for (const [message, send] of sent.splice(0)) {
      for (const variant of [...variants(message, { wrong: true })].slice(0, 30)) {
        send(variant);
        malformed += 1;
      }
    }
    await script.world.runFor(100);
    assert.ok(malformed > 200, `only ${malformed} malformed messages`);
    assert.ok(script.world.node('a').transport!.status().dropped.rejected > 0);
    await script.expectEverywhere('k', ['ours']);
    await script.expectEverywhere('deleted', []);
  },
};
