import { ManualClock } from '@ds/clock/memory';
import type { PeerEvent } from '@ds/transport';
import { expect, it } from 'vitest';
import { AlternateAddresses } from '../../src/driver/discovery/alternate-addresses.ts';

/** A transport whose one peer `b` is at `state.reachable`, and is first dialled at 'given'. */
function network(reachable?: string) {
  const clock = new ManualClock();
  const listeners = new Set<(event: PeerEvent) => void>();
  const state = { reachable, dialled: 'given' };
  const isUp = (): boolean => state.dialled === state.reachable;
  const change = (changes: Partial<typeof state>): void => {
    const wasUp = isUp();
    Object.assign(state, changes);
    if (isUp() === wasUp) return;
    const kind = isUp() ? 'up' : 'down';
    for (const listener of listeners) listener({ kind, peer: 'b', incarnation: 1 });
  };

  const alternate = (): AlternateAddresses => {
    const alternates = new AlternateAddresses({
      clock,
      transport: {
        peers: () => (isUp() ? ['b'] : []),
        onPeer: (listener) => {
          listeners.add(listener);
          return () => void listeners.delete(listener);
        },
      },
      dial: (_, dialled) => change({ dialled }),
      dialledAddress: () => state.dialled,
    });
    alternates.set('b', 'given', 'announced');
    return alternates;
  };
  /** The address that is dialled after each of the next turns. */
  const turns = (count: number): string[] =>
    Array.from({ length: count }, () => {
      clock.advance(4_000);
      return state.dialled;
    });
  return { clock, listeners, change, alternate, turns };
}

it('an address that connects is kept, until it no longer does', () => {
  const { change, alternate, turns } = network('given');
  alternate();
  expect(turns(2)).toEqual(['given', 'given']);
  change({ reachable: 'announced' });
  expect(turns(2)).toEqual(['announced', 'announced']);
});

it("a proxy's address is dialled again after an outage of its peer", () => {
  const { change, alternate, turns } = network();
  alternate();
  expect(turns(3)).toEqual(['announced', 'given', 'announced']);
  change({ reachable: 'given' });
  expect(turns(2)).toEqual(['given', 'given']);
});

it.each([0, 10, 2_000, 4_000])('two groups that begin %i ms apart still find the peer', (ms) => {
  for (const reachable of ['given', 'announced']) {
    const { clock, change, alternate, turns } = network();
    alternate();
    clock.advance(ms);
    alternate();
    turns(1);
    change({ reachable });
    expect(turns(4).slice(2)).toEqual([reachable, reachable]);
  }
});

it('an address that the user sets later is not replaced', () => {
  const { change, alternate, turns } = network();
  alternate();
  change({ dialled: 'third' });
  expect(turns(2)).toEqual(['third', 'third']);
});

it('closing ends the turns, and leaves no listener', () => {
  const { listeners, alternate, turns } = network();
  const alternates = alternate();
  alternates.close();
  alternates.set('b', 'given', 'announced');
  expect(turns(1)).toEqual(['given']);
  expect(listeners.size).toBe(0);
});
