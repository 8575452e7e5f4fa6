/** The handshake admits only holders of the key, and resists replay and reflection. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Authenticated,
  DialerHandshake,
  ListenerHandshake,
  MAX_HANDSHAKE_FRAME_BYTES,
  NO_SESSION,
} from '../../src/authentication/handshake.ts';
import { ProtocolError } from '../../src/connection/close-reason.ts';
import { offerNumbers } from '../../src/connection/frame-numbers.ts';

const KEY = Buffer.alloc(32, 1);
let drawn = 0;
const fresh = (length: number): Buffer => Buffer.alloc(length, `fresh ${(drawn += 1)} `);

function dialer({ self = 'a', peer = 'b', key = KEY } = {}): DialerHandshake {
  return new DialerHandshake({
    self,
    peer,
    key,
    instance: fresh(16),
    nonce: offerNumbers(fresh(32)),
  });
}

type ListenerClass = new (
  ...args: ConstructorParameters<typeof ListenerHandshake>
) => ListenerHandshake;

function listener(Listener: ListenerClass = ListenerHandshake): ListenerHandshake {
  return new Listener({ self: 'b', key: KEY, instance: fresh(16), nonce: offerNumbers(fresh(32)) });
}

/** A mutant that accepts every proof. */
class Credulous extends ListenerHandshake {
  #hello: Buffer = Buffer.alloc(0);
  override greeted(bytes: Buffer): Buffer {
    this.#hello = bytes;
    return super.greeted(bytes);
  }
  override proved(bytes: Buffer): Authenticated {
    try {
      return super.proved(bytes);
    } catch {
      const peer = this.#hello.toString('utf8', 55, 56);
      return {
        peer,
        peerInstance: '',
        session: '',
        lostSession: '',
        accept: Buffer.alloc(0),
      };
    }
  }
}

/** A mutant that reuses its nonce. */
class Predictable extends ListenerHandshake {
  constructor(options: ConstructorParameters<typeof ListenerHandshake>[0]) {
    super({ ...options, nonce: offerNumbers(Buffer.alloc(32, 9)), instance: Buffer.alloc(16, 9) });
  }
}

/** Attacks without the key, each given the frames of one eavesdropped handshake. */
const attacks: Record<string, (victim: ListenerHandshake, overheard: Buffer[]) => unknown> = {
  'guessing the key': (victim) => {
    const attacker = dialer({ key: Buffer.alloc(32, 2) });
    return victim.proved(attacker.challenged(victim.greeted(attacker.hello()), NO_SESSION));
  },
  'replaying what was overheard': (victim, [hello, proof]) => {
    victim.greeted(hello!);
    return victim.proved(proof!);
  },
  'a proof made for another name': (victim) => {
    const node = dialer({ self: 'a' });
    const hello = node.hello();
    const renamed = Buffer.from(hello);
    renamed[55] = 'c'.charCodeAt(0);
    return victim.proved(node.challenged(victim.greeted(renamed), NO_SESSION));
  },
  'a proof made for another process': (victim) => {
    const node = dialer();
    const moved = Buffer.from(node.hello());
    moved[6]! ^= 1;
    return victim.proved(node.challenged(victim.greeted(moved), NO_SESSION));
  },
  'a proof made for another listener': (victim) => {
    const node = dialer({ peer: 'c' });
    const hello = node.hello();
    const redirected = Buffer.from(hello);
    redirected[57] = 'b'.charCodeAt(0);
    return victim.proved(node.challenged(victim.greeted(redirected), NO_SESSION));
  },
  'a proof whose lost session was changed': (victim) => {
    const node = dialer();
    const proof = node.challenged(victim.greeted(node.hello()), NO_SESSION);
    proof[6]! ^= 1;
    return victim.proved(proof);
  },
  'no hello at all': (victim, [, proof]) => victim.proved(proof!),
};

function overheard(victim: ListenerHandshake): Buffer[] {
  const honest = dialer();
  const hello = honest.hello();
  const proof = honest.challenged(victim.greeted(hello), NO_SESSION);
  honest.accepted(victim.proved(proof).accept);
  return [hello, proof];
}

function breaks(Listener: ListenerClass): string[] {
  return Object.entries(attacks).flatMap(([name, attack]) => {
    try {
      attack(listener(Listener), overheard(listener(Listener)));
      return [name];
    } catch (error) {
      expect(error).toBeInstanceOf(ProtocolError);
      return [];
    }
  });
}

describe('the handshake', () => {
  it('mutually authenticates two key holders and gives them the same session id', () => {
    const [a, b] = [dialer(), listener()];
    const lost = 'ab'.repeat(32);
    const proof = b.proved(a.challenged(b.greeted(a.hello()), lost));
    a.accepted(proof.accept);
    expect(proof).toMatchObject({ peer: 'a', session: a.session, lostSession: lost });
    expect(a.session).not.toBe('');
  });

  it('resists every attack that the mutants fall for', () => {
    expect(breaks(ListenerHandshake)).toEqual([]);
    expect(breaks(Credulous).length).toBeGreaterThan(3);
    expect(breaks(Predictable)).toEqual(['replaying what was overheard']);
  });

  it('rejects a reflected proof', () => {
    const [a, b] = [dialer(), listener()];
    const proof = a.challenged(b.greeted(a.hello()), NO_SESSION);
    const reflected = Buffer.from(proof.subarray(0, 38));
    reflected[5] = 4;
    proof.copy(reflected, 6, 38);
    expect(() => a.accepted(reflected)).toThrow(ProtocolError);
  });

  it('throws only ProtocolError on arbitrary input', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 400 }),
        fc.nat(5),
        fc.boolean(),
        (noise, kind, framed) => {
          const head = framed
            ? Buffer.from(`DSWS\u0001${String.fromCharCode(kind)}`)
            : Buffer.alloc(0);
          const bytes = Buffer.concat([head, noise]);
          const [a, b] = [dialer(), listener()];
          for (const step of [
            () => b.greeted(bytes),
            () => b.proved(bytes),
            () => a.challenged(bytes, NO_SESSION),
            () => a.accepted(bytes),
          ]) {
            try {
              step();
            } catch (error) {
              expect(error).toBeInstanceOf(ProtocolError);
            }
          }
        },
      ),
    );
  });

  it('stays within the frame size limit with the longest node ids', () => {
    const long = dialer({ self: 'é'.repeat(64), peer: 'x'.repeat(128) });
    expect(long.hello().length).toBeLessThanOrEqual(MAX_HANDSHAKE_FRAME_BYTES);
  });
});

it('each side refuses a peer that does not number its frames', () => {
  const unnumbered = { key: KEY, instance: fresh(16), nonce: fresh(32) };
  const refusal = expect.objectContaining({ reason: 'wrong-version' });
  const hello = new DialerHandshake({ ...unnumbered, self: 'a', peer: 'b' }).hello();
  expect(() => listener().greeted(hello)).toThrow(refusal);
  const node = dialer();
  const challenge = new ListenerHandshake({ ...unnumbered, self: 'b' }).greeted(node.hello());
  expect(() => node.challenged(challenge, NO_SESSION)).toThrow(refusal);
});
