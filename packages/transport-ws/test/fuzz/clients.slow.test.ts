/** Fuzzes the client listener from unauthenticated and authenticated clients. */
import { describe, expect, it } from 'vitest';
import {
  MAX_TOKEN_BYTES,
  readChallenge,
  readHello,
  readToken,
  readWelcome,
} from '../../src/authentication/client-handshake.ts';
import {
  CLOSE_CODES,
  ProtocolError,
  type RefusalReason,
} from '../../src/connection/close-reason.ts';
import { type ClientListener, openClientListener } from '../../src/index.ts';
import { attacker } from '../support/attacker.ts';
import { conversation, judge, refusals } from '../support/bystanders.ts';
import { openClient, openListener } from '../support/clients.ts';
import { until } from '../support/cluster.ts';
import { HostileFrames } from '../support/hostile-frames.ts';
import { HostileHandshakes } from '../support/hostile-handshakes.ts';
import { ScriptedClient } from '../support/unauthenticated.ts';

const HANDSHAKES = 20_000;
const UNAUTHENTICATED_PEERS = 400;
const FRAMES = 400;

/** Keeps an honest client exchanging messages with the listener. `stop` returns the round count. */
function withHonestTraffic(listener: ClientListener): { stop(): Promise<number> } {
  const friend = openClient('friend', { listener: `ws://127.0.0.1:${listener.port}` });
  return conversation(listener, friend, 'mallory');
}

describe('the client handshake', { timeout: 300_000 }, () => {
  it(`parses or rejects each of ${HANDSHAKES} hostile frames within its limits`, () => {
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const hostile = new HostileHandshakes(seed);
    let [taken, refused] = [0, 0];
    for (let i = 0; i < HANDSHAKES; i += 1) {
      const frame = hostile.next();
      for (const read of [
        () => expect(Buffer.byteLength(readHello(frame).name)).toBeLessThanOrEqual(128),
        () => expect(Buffer.byteLength(readToken(frame))).toBeLessThanOrEqual(MAX_TOKEN_BYTES),
        () => readChallenge(frame, 'listener'),
        () => readWelcome(frame),
      ]) {
        try {
          read();
          taken += 1;
        } catch (error) {
          if (!(error instanceof ProtocolError)) throw new Error(`seed ${seed}`, { cause: error });
          refused += 1;
        }
      }
    }
    // At most one parser accepts each frame.
    expect(taken).toBeLessThanOrEqual(HANDSHAKES);
    expect(taken).toBeGreaterThan(HANDSHAKES / 10);
    expect(refused).toBeGreaterThan(HANDSHAKES * 3);
  });
});

describe('a client listener under attack', { timeout: 300_000 }, () => {
  it(`rejects and counts ${UNAUTHENTICATED_PEERS} unauthenticated clients, and delivers none of their messages`, async () => {
    const asked: string[] = [];
    const listener = await openClientListener({
      self: 'listener',
      listen: { port: 0 },
      authenticate: (token) => {
        asked.push(token);
        return token === 'token of friend' ? { id: 'friend' } : undefined;
      },
    });
    const { stop } = withHonestTraffic(listener);
    await until(() => [...listener.peers()].length === 1);
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const hostile = new HostileHandshakes(seed);
    for (let i = 0; i < UNAUTHENTICATED_PEERS; i += 1) {
      const before = refusals(listener);
      const outsider = await attacker(listener.port);
      // Send until the listener closes the connection. An honest client would send only two frames.
      let open = true;
      void outsider.closed.then(() => (open = false));
      for (let sent = 0; open && sent < 3; sent += 1) outsider.send(hostile.next());
      await outsider.closed;
      expect(refusals(listener), `replay with seed ${seed}`).toBe(before + 1);
    }
    expect([...listener.peers()]).toEqual(['friend']);
    expect(listener.status().dropped).toEqual({ rejected: 0, noChannel: 0 });
    expect(await stop()).toBeGreaterThan(100);
  });

  it(`disconnects an authenticated client with the right reason for ${FRAMES} hostile frames`, async () => {
    const listener = await openListener('listener');
    const { stop } = withHonestTraffic(listener);
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const hostile = new HostileFrames(seed);
    for (let sent = 0; sent < FRAMES;) {
      const mallory = await ScriptedClient.connect(listener.port);
      expect(await mallory.enter()).toBe(true);
      const judged = judge(listener.maxMessageBytes);
      const before = listener.status().refused;
      // A frame that happens to be valid must not close the connection, so send another.
      for (let verdict: RefusalReason | undefined; verdict === undefined; sent += 1) {
        const { bytes } = hostile.next();
        verdict = judged(bytes);
        mallory.send(bytes);
        if (verdict === undefined) continue;
        expect(await mallory.closed, `replay with seed ${seed}`).toBe(CLOSE_CODES[verdict]);
        expect(listener.status().refused).toEqual({ ...before, [verdict]: before[verdict] + 1 });
      }
      await until(() => ![...listener.peers()].includes('mallory'), 'the attacker is gone');
    }
    expect(await stop()).toBeGreaterThan(100);
  });
});
