/** The shards of a Raft store: indexes, TTLs, a change feed, and a transaction that is only prepared. */
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { MemberHandle, StoreDefinition } from '@ds/cluster';
import type { Transport } from '@ds/transport';
import { type Layout, type Members, openMembers, whenServing } from './cluster-stores.ts';
import {
  CENTURY_MS,
  defineFormat,
  type Format,
  isNotLock,
  json,
  waitUntil,
  withOpen,
} from './format.ts';

const DEFINITION: StoreDefinition = {
  topology: 'single',
  splitAt: ['m'],
  indexes: {
    email: { fields: 'email', unique: true },
    city: { fields: ['city', 'email'] },
  },
  changes: { retentionMs: CENTURY_MS },
};
/** The non-voter has no replica. It dies as the coordinator of a transaction. */
const LAYOUT: Layout = { voters: ['a'], nonVoters: ['coordinator'] };
/** One for each shard. */
const PREPARED = { balance: 'prepared on the left', total: 'prepared on the right' };

function openShop(member: MemberHandle) {
  return whenServing(() => member.store('shop', undefined, { encoding: 'json' }));
}

async function fill(member: MemberHandle): Promise<void> {
  const shop = await member.store('shop', DEFINITION, { encoding: 'json' });
  for await (const { position } of shop.changes()) {
    await member.put('position', position);
    break;
  }
  await shop.put('ada', { email: 'ada@example.com', city: 'London' });
  await shop.put('zoë', { email: 'zoe@example.com', city: 'Lima' }, { ttlMs: CENTURY_MS });
  await shop.put('removed', { email: 'gone@example.com', city: 'Oslo' });
  await shop.delete('removed');
  await shop.increment('visits', 3);
  await shop.batch(Object.keys(PREPARED).map((key) => ({ type: 'put', key, value: 'before' })));
}

async function read({ first }: Members) {
  const shop = await openShop(first);
  const { entries } = await whenServing(() => shop.range());
  const indexes: Record<string, unknown> = {};
  for (const name of Object.keys(DEFINITION.indexes!)) {
    const page = await whenServing(() => shop.query(name));
    indexes[name] = page.entries.map(({ key, indexKey }) => [key, indexKey]);
  }
  // The last change of each shard is a put that is still current.
  const unseen = new Set(entries.map(({ key, version }) => `put ${key} ${version}`));
  const feed: string[] = [];
  for await (const change of shop.changes({ after: (await first.get('position')) as string })) {
    if (change.type === 'delete') feed.push(`delete ${change.key}`);
    else if (change.type === 'put') feed.push(`put ${change.key} ${change.version}`);
    unseen.delete(feed.at(-1)!);
    if (unseen.size === 0) break;
  }
  return { definition: shop.definition, entries, indexes, feed: feed.sort() };
}

const recovered = defineFormat({
  name: 'cluster-raft-store',
  open: (directory) => openMembers(directory, LAYOUT),
  fill: () => {},
  read,
  async update(members) {
    const shop = await openShop(members.first);
    const duplicate = whenServing(() => shop.put('eve', { email: 'zoe@example.com' }));
    await assert.rejects(duplicate, { code: 'KV_DUPLICATE' });
    await whenServing(() => shop.put('eve', { email: 'gone@example.com', city: 'Oslo' }));
    return read(members);
  },
});

function holds(message: unknown, text: string): boolean {
  if (message instanceof Uint8Array) return Buffer.from(message).includes(text);
  if (typeof message !== 'object' || message === null) return false;
  return Object.values(message).some((part) => holds(part, text));
}

/** The coordinator's transport stops sending once both prepares have left. */
function stoppingAfterPrepares(transport: Transport): Transport {
  if (transport.self !== 'coordinator') return transport;
  let unsent = Object.values(PREPARED);
  const openChannel = transport.channel.bind(transport);
  transport.channel = (name, decode) => {
    const channel = openChannel(name, decode);
    const send: typeof channel.send = (to, message) => {
      if (unsent.length === 0) return 'unreachable';
      unsent = unsent.filter((value) => !holds(message, value));
      return channel.send(to, message);
    };
    return { ...channel, send };
  };
  return transport;
}

const interrupted: Format = {
  ...recovered,
  async write(directory) {
    const live = `${directory}.live`;
    const running = ['a', 'coordinator'];
    const opening = openMembers(live, { ...LAYOUT, running, wrap: stoppingAfterPrepares });
    await withOpen(opening, async ({ first, all: [, coordinator] }) => {
      await waitUntil('the non-voter', async () => {
        const { members } = await first.stores.status();
        return members.filter(({ hostsStores }) => hostsStores).length === 2;
      });
      await first.stores.drain('coordinator');
      await fill(first);
      const local = await openShop(first);
      // While the last batch holds its locks, the shards would refuse the prepares.
      for (const key of Object.keys(PREPARED)) {
        await waitUntil('the last batch', async () => {
          return (await local.get(key, { consistency: 'stale' })) !== undefined;
        });
      }
      await (await openShop(coordinator!)).transaction(async (tx) => {
        for (const [key, value] of Object.entries(PREPARED)) await tx.put(key, value);
      });
      for (const key of Object.keys(PREPARED)) {
        const found = await local.get(key, { consistency: 'stale' });
        assert.equal(found?.value, 'before', 'the transaction must be unresolved; try again');
      }
      copyWithoutLocks(join(live, 'a'), join(directory, 'a'));
    });
    // Opening resolves the transaction, so the records are read from a copy.
    rmSync(live, { recursive: true });
    copyWithoutLocks(directory, live);
    return json(await withOpen(openMembers(live, LAYOUT), read));
  },
};

function copyWithoutLocks(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: isNotLock });
}

export const RAFT_STORE_FORMATS: readonly Format[] = [interrupted];
