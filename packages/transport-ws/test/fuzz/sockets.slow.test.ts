/**
 * Sends hostile frames over real sockets, with and without the key, while two honest nodes exchange
 * messages.
 */
import { describe, expect, it } from 'vitest';
import { CLOSE_CODES } from '../../src/connection/close-reason.ts';
import type { RefusalReason, WebSocketTransport } from '../../src/index.ts';
import { attacker } from '../support/attacker.ts';
import { conversation, judge, refusals } from '../support/bystanders.ts';
import { open, until } from '../support/cluster.ts';
import { HostileFrames } from '../support/hostile-frames.ts';

const FRAMES = 1_500;
const UNAUTHENTICATED_PEERS = 700;

/** Starts two nodes that exchange messages continuously. `stop` returns the round count. */
async function withHonestTraffic(): Promise<{
  victim: WebSocketTransport;
  stop(): Promise<number>;
}> {
  const victim = await open('victim', { maxHandshakes: 64 });
  const friend = await open('friend', { peers: { victim: `ws://127.0.0.1:${victim.port}` } });
  return { victim, ...conversation(victim, friend, 'attacker') };
}

describe('a node under attack', { timeout: 300_000 }, () => {
  it(`disconnects an authenticated node with the right reason for ${FRAMES} hostile frames`, async () => {
    const { victim, stop } = await withHonestTraffic();
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const hostile = new HostileFrames(seed);
    for (let sent = 0; sent < FRAMES;) {
      const node = await attacker(victim.port!);
      expect(await node.authenticate({ peer: 'victim' })).toBe(true);
      const judged = judge(victim.maxMessageBytes);
      const before = victim.status().refused;
      // A frame that happens to be valid must not close the connection, so send another.
      for (let verdict: RefusalReason | undefined; verdict === undefined; sent += 1) {
        const { bytes } = hostile.next();
        verdict = judged(bytes);
        node.send(bytes);
        if (verdict === undefined) continue;
        expect(await node.closed, `replay with seed ${seed}`).toBe(CLOSE_CODES[verdict]);
        expect(victim.status().refused).toEqual({ ...before, [verdict]: before[verdict] + 1 });
      }
      await until(() => ![...victim.peers()].includes('attacker'), 'the attacker is gone');
    }
    expect(await stop()).toBeGreaterThan(100);
  });

  it(`rejects and counts ${UNAUTHENTICATED_PEERS} unauthenticated peers, and delivers none of their messages`, async () => {
    const { victim, stop } = await withHonestTraffic();
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const hostile = new HostileFrames(seed);
    const { dropped } = victim.status();
    for (let i = 0; i < UNAUTHENTICATED_PEERS; i += 1) {
      const before = refusals(victim);
      const outsider = await attacker(victim.port!);
      outsider.send(hostile.next().bytes);
      await outsider.closed;
      expect(refusals(victim), `replay with seed ${seed}`).toBe(before + 1);
    }
    expect(victim.status().dropped).toEqual(dropped);
    expect(await stop()).toBeGreaterThan(100);
  });
});
