/** Both CRDT protocols. Their contents are in document order, so replicas must agree on that too. */
import { Text } from '@ds/crdt';
import { Document, list } from '@ds/crdt/document';
import { joinRoom, Rooms } from '@ds/crdt/rooms';
import { replicate } from '@ds/crdt/sync';
import { expect } from 'vitest';
import type { NodeContext, Protocol, Replica } from './protocol.ts';
import { holdsBeforeAbort } from './waiting.ts';

/**
 * `replicate` has no storage and no acknowledgements. A node restarts from its `save()`, and an edit
 * counts as acknowledged when another node has it.
 */
const sync: Protocol = {
  name: 'CRDT sync',
  usesEngine: false,
  toleratesOutage: true,
  async deploy() {
    const texts = new Map<string, Text>();
    const rejected: unknown[] = [];
    let replicas = 0;
    return {
      async open({ transport, signal }) {
        const saved = texts.get(transport.self)?.save();
        const options = { replica: replicas++ };
        const text = saved ? Text.load(saved, options) : new Text(options);
        texts.set(transport.self, text);
        const replicator = replicate(text, transport, {
          onRejected: (_from, error) => rejected.push(error),
        });
        const itemsOf = (copy: Text): string[] => copy.toString().split(' ').slice(0, -1);
        return {
          add(item) {
            text.insert(0, `${item} `);
            return holdsBeforeAbort(signal, () =>
              [...texts.values()].some((other) => other !== text && itemsOf(other).includes(item)),
            );
          },
          contents: async () => itemsOf(text),
          close: async () => replicator.close(),
        };
      },
      check: async () => expect(rejected).toEqual([]),
    };
  },
};

const ROOM = 'matrix';
const schema = { items: list({ name: '' }) };

/** Node `a` is the server and has the only engine. A client restarts with an empty document. */
const rooms: Protocol = {
  name: 'CRDT rooms',
  usesEngine: true,
  toleratesOutage: false,
  async deploy() {
    const failures: unknown[] = [];
    let replicas = 0;
    return {
      open: async (context) =>
        context.transport.self === 'a'
          ? openRoomServer(context, (...failure) => failures.push(failure))
          : openRoomClient(context, ++replicas),
      check: async () => expect(failures).toEqual([]),
    };
  },
};

async function openRoomServer(
  { transport, disk }: NodeContext,
  onFailure: (...failure: unknown[]) => void,
): Promise<Replica> {
  const store = await disk.openStore();
  const server = new Rooms({ transport, store, access: () => 'write', onFailure });
  return {
    async add(name) {
      await server.change(ROOM, schema, ({ items }) => items.push({ name }));
      return true;
    },
    contents: async () => server.value(ROOM, schema).items.map(({ name }) => name),
    isLeader: () => true,
    close: () => server.close(),
  };
}

function openRoomClient({ transport, signal }: NodeContext, replica: number): Replica {
  const document = new Document({ replica, schema });
  const room = joinRoom(document, { name: ROOM, transport });
  return {
    add(name) {
      document.change(({ items }) => items.push({ name }));
      return holdsBeforeAbort(signal, () => room.status.isSaved);
    },
    contents: async () => document.value.items.map(({ name }) => name),
    close: async () => room.leave(),
  };
}

export const CRDT_PROTOCOLS: readonly Protocol[] = [sync, rooms];
