import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { initialConfiguration } from '../../src/configuration/configuration.ts';
import { AddressBook } from '../../src/driver/discovery/address-book.ts';
import { DialledPeers } from '../../src/driver/discovery/dialled-peers.ts';

function network(links: Record<string, { url: string; revision?: number }> = {}, hasRing = true) {
  let revision = 0;
  const connected = new Set<string>();
  const transport = {
    status: () => ({ links }),
    peers: () => connected,
    setPeer: (id: string, url: string) => (links[id] = { url, revision: ++revision }),
    removePeer: (id: string) => delete links[id],
  };
  if (hasRing) DialledPeers.of(transport as never).releasesPeers = true;
  /** Returns a function that sets a group's members, and returns the peers that are then dialled. */
  const group = () => {
    const remembered = initialConfiguration([]);
    const book = new AddressBook({
      self: 'a',
      transport: transport as never,
      clock: new ManualClock(),
      remembered,
      refused: expect.unreachable,
    });
    return (ids: string) => {
      const places = Object.fromEntries(
        [...ids].map((id) => [id, { address: `ws://${id}`, disk: 1, maxMessageBytes: 0 }]),
      );
      book.follow(initialConfiguration([...ids], 1, places));
      book.checkConnections();
      return Object.keys(links).sort().join('');
    };
  };
  return { transport, connected, group };
}

it('a removed member is dialled until no group has it, and again when it returns', () => {
  const { group } = network();
  const [one, other] = [group(), group()];
  const dialled = [one('abc'), other('abc'), one('ab'), other('ab'), one('abc')];
  expect(dialled).toEqual(['bc', 'bc', 'bc', 'b', 'bc']);
});

it('a removed member is still dialled if no group follows a ring', () => {
  const members = network({}, false).group();
  expect([members('abc'), members('ab')]).toEqual(['bc', 'bc']);
});

it('a removed member keeps its connection', () => {
  const { group, connected } = network();
  const members = group();
  connected.add('c');
  expect([members('abc'), members('ab')]).toEqual(['bc', 'bc']);
  connected.clear();
  expect(members('ab')).toBe('b');
});

it.each(['ws://c', 'ws://elsewhere'])('a peer that the user has set to %s is kept', (url) => {
  const { group, transport } = network({ b: { url: 'ws://b' } });
  const members = group();
  members('abcd');
  transport.setPeer('c', url);
  expect(members('a')).toBe('bc');
});
