/** `Document` with its default options. */
import { ManualClock } from '@ds/clock/memory';
import { openDocument, type TabStorage } from '@ds/crdt/browser';
import { Document, list, map, richText, text } from '@ds/crdt/document';
import { joinRoom, Rooms, type RoomTransport } from '@ds/crdt/rooms';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { ownVersion } from '../contender.ts';
import { SENTENCE, shape, times, todo } from '../crdt-apps/applications.ts';
import { type Kind, type Replica, use } from './documents.ts';
import { report } from './opens.ts';

const schema = {
  text: text(),
  'rich text': richText({ bold: 'expand' }),
  list: list({ title: '', done: false, priority: 0 }),
  map: map({ x: 0, y: 0, width: 0, height: 0, color: '', label: '' }),
};
type Doc = Document<typeof schema>;

/** A document has only the field of its kind. */
const schemaOf = (kind: Kind): typeof schema => ({ [kind]: schema[kind] }) as typeof schema;

function wrap(kind: Kind, document: Doc): Replica {
  return {
    fill: (size) =>
      document.change((draft) => {
        if (kind === 'list') draft.list.push(...times(size, todo));
        else if (kind === 'map') times(size, (at) => draft.map.set(`s${at}`, shape(at)));
        else draft[kind].insert(0, SENTENCE.repeat(size));
        if (kind !== 'rich text') return;
        times(size, (at) => draft[kind].mark(at * SENTENCE.length + 5, 8, 'bold'));
      }),
    edit: ([at, deleted, inserted], value = 0) =>
      document.change((draft) => {
        if (kind === 'list') draft.list.at(at).priority = value;
        else if (kind === 'map')
          Object.assign(draft.map.get(`s${at}`)!, { x: value, y: at + value });
        else {
          if (deleted > 0) draft[kind].delete(at, deleted);
          if (inserted !== '') draft[kind].insert(at, inserted);
        }
      }),
    apply: (update) => void document.apply(update),
    read: () => document.value[kind],
    history: () => document.updateSince(),
  };
}

interface Browser {
  log: Uint8Array[];
  image?: Uint8Array | undefined;
}

/** A storage in memory. Like a real one, it returns copies. */
function storageOf(browser: Browser): () => Promise<TabStorage> {
  return async () => ({
    async exchange(after, take) {
      const { update } = take(browser.log.slice(after).map((each) => each.slice()));
      return update.length > 0 ? browser.log.push(update.slice()) : browser.log.length;
    },
    readImage: async () => browser.image?.slice(),
    writeImage: async (bytes) => void (browser.image = bytes.slice()),
    tellOthers() {},
    onTold() {},
    onLeaving() {},
    leave: () => true,
    left: () => new Map(),
    async delete() {},
    close() {},
  });
}

const SERVER = { access: () => 'write' as const, maxDocumentBytes: 2 ** 31 };

interface Served {
  /** The store after the author has left. */
  readonly entries: { key: Uint8Array; value: Uint8Array }[];
  /** What the server then sends to an empty client. */
  readonly messages: { readonly bytes?: Uint8Array }[];
}

async function serve(author: Doc, empty: Doc): Promise<Served> {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const store = new MemoryStore();
  const rooms = new Rooms({ transport: network.join('server'), clock, store, ...SERVER });
  const visit = async (document: Doc): Promise<Served['messages']> => {
    const messages: Served['messages'] = [];
    const inner = network.join(`client-${document.replica}`);
    const transport: RoomTransport = {
      self: inner.self,
      peers: () => ['server'],
      onPeer: () => () => {},
      channel: (name, decode) =>
        inner.channel(name, (plain) => {
          messages.push(structuredClone(plain) as object);
          return decode(plain);
        }),
    };
    const room = joinRoom(document, { name: 'a', transport, clock });
    while (!room.status.isLoaded || !room.status.isSaved) await clock.run(100);
    room.leave();
    await clock.run(100);
    return messages;
  };

  await visit(author);
  const messages = await visit(empty);
  await rooms.close();
  return { entries: [...store.range()].map(({ key, value }) => ({ key, value })), messages };
}

/** Joins a room whose server's messages are played back, and ends when the edit has been sent. */
async function join(kind: Kind, { messages }: Served, clock: ManualClock): Promise<void> {
  let deliver = (_: unknown): void => {};
  let lastKind = '';
  const transport: RoomTransport = {
    self: 'client',
    peers: () => ['server'],
    onPeer: () => () => {},
    channel: (_, decode) => ({
      send: (_to, message) => void (lastKind = message.kind),
      onMessage(handle) {
        deliver = (message) => handle('server', decode(message));
        return () => {};
      },
      close() {},
    }),
  };

  const document = new Document({ replica: 3, schema: schemaOf(kind) });
  const room = joinRoom(document, { name: 'a', transport, clock });
  for (const message of messages) deliver(message);
  use(wrap(kind, document));
  await undefined;
  if (lastKind !== 'update') room.leave();
  if (!room.status.isLoaded) throw new Error('the room has not loaded');
}

await report(
  { name: '@ds/crdt', version: ownVersion('@ds/crdt'), configuration: 'Document' },
  {
    page: 'ours',
    create: (kind, replica) => wrap(kind, new Document({ replica, schema: schemaOf(kind) })),

    async prepare(kind, path, history) {
      const own = { schema: schemaOf(kind) };
      if (path === 'openDocument') {
        const browser: Browser = { log: [] };
        const tab = await openDocument({ name: 'a', ...own, storage: storageOf(browser) });
        tab.document.apply(history);
        await tab.close();
        return browser;
      }

      const author = new Document({ replica: 7, ...own });
      author.apply(history);
      if (path === 'load') return author.save();
      const served = await serve(author, new Document({ replica: 3, ...own }));
      if (path !== 'bytes') return served;
      return served.messages.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0);
    },

    opener(kind, path, prepared: Uint8Array & Browser & Served) {
      const own = { schema: schemaOf(kind) };
      const clock = new ManualClock();
      if (path === 'load')
        return () => use(wrap(kind, Document.load(prepared, { replica: 3, ...own })));
      if (path === 'join') return () => join(kind, prepared, clock);
      if (path === 'openDocument') {
        const options = { name: 'a', ...own, clock, storage: storageOf(prepared) };
        return async () => use(wrap(kind, (await openDocument(options)).document));
      }

      const store = new MemoryStore();
      void store.write(prepared.entries.map((entry) => ({ type: 'put', ...entry })));
      const transport = new MemoryNetwork({ clock }).join('server');
      const rooms = new Rooms({ transport, clock, store, ...SERVER });
      return () => rooms.load('a');
    },
  },
);
