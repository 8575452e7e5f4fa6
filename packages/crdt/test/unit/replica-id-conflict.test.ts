/** Two writers with one replica id, connected through a server. */

import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { Text } from '../../src/index.ts';
import { replicate, type SyncTransport } from '../../src/sync.ts';

interface Copy {
  text: Text;
  isTaken: boolean;
}

/** Starts a server to which the writers connect in turn. */
function start() {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const server = new Text({ replica: 0 });
  replicate(server, network.join('server'), { clock });
  let nth = 0;
  const connect = (text: Text): Copy => {
    const copy = { text, isTaken: false };
    const transport = network.join(`page-${(nth += 1)}`);
    const star: SyncTransport = {
      channel: (name, decode) => transport.channel(name, decode),
      peers: () => ['server'],
      onPeer: (listen) => transport.onPeer((event) => event.peer === 'server' && listen(event)),
    };
    replicate(text, star, {
      clock,
      onRejected: (_from, { code, replica }) => {
        if (code === 'CRDT_REPLICA_TAKEN' && replica === text.replica) copy.isTaken = true;
      },
    });
    return copy;
  };
  const pass = (): void => {
    for (let round = 0; round < 200; round += 1) clock.advance(20);
  };
  return { server, connect, pass };
}

/** The text that each writer types after the divergence and before reconnecting. */
const apart = [
  ['as much at both', 'one', 'two'],
  ['more at the first', 'first!', 'two'],
  ['more at the second', 'one', 'second'],
  ['nothing at the second', 'one', ''],
  ['much at both', 'by the first, '.repeat(20), 'by the second, '.repeat(30)],
] as const;

describe('a replica id conflict through a server', () => {
  it.each(apart)('is detected by the later writer: %s', (_, first, second) => {
    const { server, connect, pass } = start();
    const origin = new Text({ replica: 7 });
    origin.insert(0, 'shared ');
    const copies = [origin, Text.load(origin.save(), { replica: 7 })] as const;
    if (first) copies[0].insert(7, first);
    if (second) copies[1].insert(0, second);
    connect(copies[0]);
    pass();
    const late = connect(copies[1]);
    pass();
    expect(late.isTaken).toBe(second !== '');
    // The later writer continues under a new id, and no text is lost.
    const other = late.isTaken ? connect(late.text.withNewReplicaId({ replica: 8 })) : late;
    pass();
    expect(`${server}`).toBe(`${second}shared ${first}`);
    expect(`${other.text}`).toBe(`${server}`);
  });

  it('is detected while both are connected and type concurrently', () => {
    const { connect, pass } = start();
    const text = new Text({ replica: 7 });
    text.insert(0, 'shared ');
    const copies = [connect(text), connect(Text.load(text.save(), { replica: 7 }))];
    pass();
    for (const [index, { text }] of copies.entries()) text.insert(index * 7, `${index}`);
    pass();
    expect(copies.filter(({ isTaken }) => isTaken)).toHaveLength(1);
  });
});
