/**
 * Simultaneous open under seeded interleavings, with and without one-sided and two-sided connection
 * failures.
 */
import { ManualClock } from '@ds/clock/memory';
import type { PeerEvent } from '@ds/transport';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Authenticated } from '../../src/authentication/handshake.ts';
import type { RefusalReason } from '../../src/connection/close-reason.ts';
import { resolveOptions } from '../../src/peers/options.ts';
import type { PeerConnection } from '../../src/peers/peer-connection.ts';
import { Peering } from '../../src/peers/peering.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import { seededRandom } from '../support/seeded-random.ts';

const DEAD_AFTER_MS = 3_000;
type PeeringClass = typeof Peering;

/** A mutant without a tie-break, which accepts both connections. */
class Undecided extends Peering {
  override admit(connection: PeerConnection, proof: Authenticated): RefusalReason | undefined {
    const refusal = super.admit(connection, proof);
    return refusal === 'superseded' ? undefined : refusal;
  }
}

/** A mutant in which both nodes prefer their own outbound connection. */
class Stubborn extends Peering {
  override admit(connection: PeerConnection, proof: Authenticated): RefusalReason | undefined {
    if (this.links()[proof.peer]?.state === 'connecting') return 'superseded';
    return super.admit(connection, proof);
  }
}

/** A mutant that never reports its lost session. */
class Silent extends Peering {
  override lostSession(): string {
    return '00'.repeat(32);
  }
}

class Pair {
  readonly clock: ManualClock = new ManualClock();
  readonly network: FakeNetwork = new FakeNetwork();
  readonly events: Record<string, PeerEvent[]> = { a: [], b: [] };
  readonly nodes: Record<string, Peering> = {};
  readonly #random: () => number;

  constructor(PeeringUnderTest: PeeringClass, seed: number) {
    this.#random = seededRandom(seed);
    for (const [self, other] of [
      ['a', 'b'],
      ['b', 'a'],
    ] as const) {
      const options = resolveOptions({
        self,
        peers: { [other]: `ws://${other}` },
        key: new Uint8Array(16),
        clock: this.clock,
        random: this.#random,
        deadAfterMs: DEAD_AFTER_MS,
        backoff: { initialMs: 50, maxMs: 400 },
      });
      const node = new PeeringUnderTest(options, this.network.port, {
        changed: (event) => this.events[self]!.push(event),
        acceptsViews: () => false,
        deliver: () => {},
        drained: () => {},
      });
      this.nodes[self] = node;
      for (const url of [`ws://${self}`, `ws://${self}.new`]) {
        this.network.listen(url, (socket) => node.arrived(socket));
      }
    }
  }

  start(): void {
    for (const node of this.#shuffled()) node.start();
  }

  /** Runs all pending events in a seeded order. */
  drain(limit = 10_000): void {
    for (let i = 0; i < limit && this.network.step(this.#random()); i += 1);
  }

  /** Runs a few steps, then may inject a fault. */
  trouble(): void {
    this.drain(Math.floor(this.#random() * 12));
    const { sockets } = this.network;
    const victim = sockets[Math.floor(this.#random() * sockets.length)];
    const kind = this.#random();
    if (kind < 0.2) victim?.break();
    else if (kind < 0.4) victim?.breakHere();
    else if (kind < 0.7) this.clock.advance(this.#random() * 100);
    else if (kind < 0.8) this.#tell(this.#random() < 0.5 ? ['a', 'b'] : ['b', 'a']);
  }

  /** Changes one node's entry for the other: a new address, or removal. */
  #tell([self, other]: readonly [string, string]): void {
    const news = this.#random();
    if (news < 0.3) this.nodes[self]!.removePeer(other);
    else this.nodes[self]!.setPeer(other, news < 0.6 ? `ws://${other}` : `ws://${other}.new`);
  }

  run(ms: number): void {
    for (const end = this.clock.monotonic() + ms; this.clock.monotonic() < end;) {
      this.clock.advance(10);
      this.drain();
    }
  }

  /** Returns the session id, if both nodes agree on it. */
  agreed(): string | undefined {
    const [a, b] = [this.nodes.a!.connected('b'), this.nodes.b!.connected('a')];
    return a && a.session === b?.session ? a.session : undefined;
  }

  #shuffled(): Peering[] {
    const { a, b } = this.nodes;
    return this.#random() < 0.5 ? [a!, b!] : [b!, a!];
  }
}

/** Checks that a simultaneous open gives one connection, immediately and without flapping. */
function meetsOnce(PeeringUnderTest: PeeringClass): Promise<void> {
  return fc.assert(
    fc.property(fc.nat(), (seed) => {
      const pair = new Pair(PeeringUnderTest, seed);
      pair.start();
      pair.drain();
      expect(pair.agreed()).toBeDefined();
      pair.run(DEAD_AFTER_MS * 2);
      for (const events of Object.values(pair.events)) {
        expect(events.map(({ kind }) => kind)).toEqual(['up']);
      }
    }),
    { numRuns: 500 },
  );
}

/** Checks that a half-open connection is replaced well before `deadAfterMs`. */
function recovers(PeeringUnderTest: PeeringClass): Promise<void> {
  return fc.assert(
    fc.property(fc.nat(), (seed) => {
      const pair = new Pair(PeeringUnderTest, seed);
      pair.start();
      pair.drain();
      const before = pair.agreed();
      const up = pair.network.sockets.filter(({ open }) => open);
      up[seed % up.length]!.breakHere();
      pair.run(DEAD_AFTER_MS / 3);
      expect(pair.agreed()).toBeDefined();
      expect(pair.agreed()).not.toBe(before);
    }),
    { numRuns: 300 },
  );
}

describe('two nodes that dial each other', () => {
  it('get exactly one connection in every interleaving', async () => {
    await meetsOnce(Peering);
    await expect(meetsOnce(Undecided)).rejects.toThrow(/Property failed/);
    await expect(meetsOnce(Stubborn)).rejects.toThrow(/Property failed/);
  });

  it('reconnect immediately when only one of them noticed the loss', async () => {
    await recovers(Peering);
    await expect(recovers(Silent)).rejects.toThrow(/Property failed/);
  });

  it('do not report a superseded dial, even after earlier failures', async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const pair = new Pair(Peering, seed);
        const { a, b } = pair.nodes;
        let isUp = false;
        // One more failure would be reported.
        pair.network.listen('ws://b', (socket) => (isUp ? b!.arrived(socket) : socket.destroy()));
        a!.start();
        while (pair.network.dials < 7) pair.run(10);
        while (pair.network.dials < 8) pair.clock.advance(1);
        isUp = true;
        b!.start();
        pair.run(DEAD_AFTER_MS);
        expect(pair.agreed()).toBeDefined();
        expect(pair.network.warned).toEqual([]);
      }),
      { numRuns: 100 },
    );
  });

  it('agree on one connection after any faults, with increasing incarnations', async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const pair = new Pair(Peering, seed);
        pair.start();
        for (let i = 0; i < 30; i += 1) pair.trouble();
        pair.nodes.a!.setPeer('b', 'ws://b');
        pair.run(DEAD_AFTER_MS * 3);
        const session = pair.agreed();
        expect(session).toBeDefined();
        pair.run(DEAD_AFTER_MS * 3);
        expect(pair.agreed()).toBe(session);
        for (const events of Object.values(pair.events)) {
          const kinds = events.map((_, i) => (i % 2 === 0 ? 'up' : 'down'));
          expect(events.map(({ kind }) => kind)).toEqual(kinds);
          const ups = events.filter(({ kind }) => kind === 'up').map((up) => up.incarnation);
          expect(ups).toEqual([...new Set(ups)].sort((x, y) => x - y));
        }
      }),
      { numRuns: 300 },
    );
  });
});
