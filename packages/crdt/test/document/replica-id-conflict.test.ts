/** Two writers edit a document under one replica id, connected through a server. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { Document, list, multiValue } from '../../src/document.ts';
import { replicate, type SyncTransport } from '../../src/sync.ts';

const schema = { todos: list({ title: '' }) };

type Doc = Document<typeof schema>;

interface Page {
  document: Doc;
  renewals: number;
}

/** Starts a server, and clients that switch to a new id on a conflict. */
function start() {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const server = new Document({ replica: 0, schema });
  replicate(server, network.join('server'), { clock });
  let nth = 0;
  const open = (page: Page): void => {
    nth += 1;
    const transport = network.join(`page-${nth}`);
    const star: SyncTransport = {
      channel: (name, decode) => transport.channel(name, decode),
      peers: () => ['server'],
      onPeer: (listen) => transport.onPeer((event) => event.peer === 'server' && listen(event)),
    };
    const replicator = replicate(page.document, star, {
      clock,
      onRejected: (_from, { code, replica }) => {
        if (code !== 'CRDT_REPLICA_TAKEN' || replica !== page.document.replica) return;
        replicator.close();
        void transport.close();
        page.document = page.document.withNewReplicaId({ replica: 100 + nth });
        page.renewals += 1;
        open(page);
      },
    });
  };
  const connect = (document: Doc): Page => {
    const page = { document, renewals: 0 };
    open(page);
    return page;
  };
  const pass = (): void => {
    for (let round = 0; round < 300; round += 1) clock.advance(20);
  };
  return { server, connect, pass };
}

function add(document: Doc, name: string, count: number): void {
  for (let nth = 0; nth < count; nth += 1) {
    document.change(({ todos }) => todos.insert(nth % 2, { title: `${name}${nth}` }));
  }
}

const titles = ({ value }: Doc): string[] => value.todos.map(({ title }) => title);

describe('two document writers with one replica id', () => {
  it.each([
    ['as much at both', 1, 1],
    ['more at the first', 3, 1],
    ['more at the second', 1, 3],
    ['nothing at the second', 2, 0],
    ['much at both', 20, 30],
  ])('are detected, and nothing is lost or duplicated: %s', (_, first, second) => {
    const { server, connect, pass } = start();
    const origin = new Document({ replica: 7, schema });
    add(origin, 'shared', 3);
    const copy = Document.load(origin.save(), { replica: 7, schema });
    add(origin, 'a', first);
    add(copy, 'b', second);
    const pages = [connect(origin)];
    pass();
    pages.push(connect(copy));
    pass();
    // Both are connected now, and keep editing.
    pages.forEach(({ document }, index) => {
      add(document, `late${index}-`, 2);
    });
    pass();
    const all = titles(server);
    expect(all).toHaveLength(3 + first + second + 4);
    expect(new Set(all).size).toBe(all.length);
    for (const { document } of pages) expect(titles(document)).toEqual(all);
    expect(pages.map(({ renewals }) => renewals > 0)).toEqual([false, true]);
  });
});

it('withNewReplicaId keeps a write that has replaced several concurrent values', () => {
  const schema = { place: multiValue('') };
  const tab = new Document({ replica: 3, schema });
  for (const replica of [1, 2]) {
    tab.apply(new Document({ replica, schema }).change(({ place }) => place.set(`${replica}`)));
  }
  const duplicate = Document.load(tab.save(), { replica: 3, schema });
  duplicate.change(({ place }) => place.set('Oslo'));
  const conflicting = tab.change(({ place }) => place.set('Bern'));

  expect(() => duplicate.apply(conflicting)).toThrow();
  expect(duplicate.withNewReplicaId({ replica: 4 }).value.place).toEqual(['Oslo']);
});
