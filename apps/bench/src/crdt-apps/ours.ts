/** `Document` with its default options, as in the README. */
import { ManualClock } from '@ds/clock/memory';
import { Document, list, map, richText, text } from '@ds/crdt/document';
import { joinRoom, Rooms, type RoomTransport } from '@ds/crdt/rooms';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { ownVersion } from '../contender.ts';
import { type Application, codeAt, SENTENCE, shape, times, todo } from './applications.ts';
import { report } from './paper.ts';

const schema = {
  todos: list({ title: '', done: false, priority: 0 }),
  shapes: map({ x: 0, y: 0, width: 0, height: 0, color: '', label: '' }),
  note: text(),
  article: richText({ bold: 'expand' }),
};
type Doc = Document<typeof schema>;

const shapes: Application<Doc> = {
  fill: (document, size) =>
    document.change((draft) => times(size, (at) => draft.shapes.set(`s${at}`, shape(at)))),
  edit: (document, { at, value }) =>
    document.change((draft) => {
      const moved = draft.shapes.get(`s${at}`)!;
      moved.x = value;
      moved.y = value;
    }),
  read: (document, { at }) => document.value.shapes[`s${at}`]?.x,
};

/** The author uploads the document to a room, which an empty client then joins. */
async function joinBytes(author: Doc): Promise<number> {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const store = new MemoryStore();
  const rooms = new Rooms({
    transport: network.join('server'),
    clock,
    store,
    access: () => 'write',
  });
  const join = async (document: Doc): Promise<number> => {
    let bytes = 0;
    const inner = network.join(`client-${document.replica}`);
    const transport: RoomTransport = {
      self: inner.self,
      peers: () => ['server'],
      onPeer: () => () => {},
      channel: (name, decode) =>
        inner.channel(name, (plain) => {
          const message = decode(plain);
          if (message.kind === 'update') bytes += message.bytes.length;
          return message;
        }),
    };
    const room = joinRoom(document, { name: 'paper', transport, clock });
    await clock.run(20_000);
    room.leave();
    await clock.run(100);
    return bytes;
  };

  await join(author);
  const reader = new Document({ replica: 7, schema });
  const bytes = await join(reader);
  await rooms.close();
  if (reader.value.note !== author.value.note) throw new Error('the client lacks the paper');
  return bytes;
}

await report<Doc>(
  { name: '@ds/crdt', version: ownVersion('@ds/crdt'), configuration: 'Document' },
  {
    create: (replica) => new Document({ replica, schema }),
    apply: (document, update) => void document.apply(update),
    save: (document) => document.save(),
    load: (bytes) => Document.load(bytes, { replica: 3, schema }),
    text: (document) => document.value.note,
    patch: (document, [at, deleted, inserted]) =>
      document.change(({ note }) => {
        if (deleted > 0) note.delete(at, deleted);
        if (inserted !== '') note.insert(at, inserted);
      }),
    joinBytes,
    applications: {
      todos: {
        fill: (document, size) => document.change(({ todos }) => todos.push(...times(size, todo))),
        edit: (document, { at, value }) =>
          document.change(({ todos }) => (todos.at(at).priority = value)),
        read: (document, { at }) => document.value.todos[at]?.priority,
      },
      text: {
        fill: (document, size) =>
          document.change(({ note }) => note.insert(0, SENTENCE.repeat(size))),
        edit: (document, { at, value }) =>
          document.change(({ note }) => note.insert(at, String.fromCharCode(value))),
        read: (document, { at }) => document.value.note.charCodeAt(at),
      },
      'rich text': {
        fill: (document, size) =>
          document.change(({ article }) => {
            article.insert(0, SENTENCE.repeat(size));
            times(size, (at) => article.mark(at * SENTENCE.length + 5, 8, 'bold'));
          }),
        edit: (document, { at, value }) =>
          document.change(({ article }) => article.insert(at, String.fromCharCode(value))),
        read: (document, { at }) => codeAt(document.value.article, (span) => span.text, at),
      },
      shapes,
      'shapes at 1100': shapes,
      'shapes added': {
        ...shapes,
        edit: (document, { at, value }) =>
          document.change((draft) => draft.shapes.set(`s${at}`, { ...shape(at), x: value })),
      },
      'one shape': {
        ...shapes,
        read: (document, { at }) => document.valueAt(['shapes', `s${at}`])?.x,
      },
    },
  },
);
