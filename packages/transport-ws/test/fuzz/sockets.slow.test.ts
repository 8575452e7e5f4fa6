/**
 * Hostile frames over real sockets, from a stranger and from a node that holds the key, while two
 * honest nodes talk.
 */
import { describe, expect, it } from 'vitest';
import { CLOSE_CODES } from '../../src/close-reason.ts';
import type { RefusalReason, WebSocketTransport } from '../../src/index.ts';
import { attacker } from '../support/attacker.ts';
import { conversation, judge, refusals } from '../support/bystanders.ts';
import { open, until } from '../support/cluster.ts';
import { HostileFrames } from '../support/hostile-frames.ts';

const FRAMES = 1_500;
const STRANGERS = 700;

/** Two nodes that answer each other without end; `stop` tells how often. */
async function befriended(): Promise<{ victim: WebSocketTransport; stop(): Promise<number> }> {
  const victim = await open('victim', { maxHandshakes: 64 });
  const friend = await open('friend', { peers: { victim: `ws://127.0.0.1:${victim.port}` } });
  return { victim, ...conversation(victim, friend, 'attacker') };
}

describe('a node under attack', { timeout: 120_000 }, () => {
  it(`closes and counts a node with the key for what it deserves, ${FRAMES} times`, async () => {
    const { victim, stop } = await befriended();
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const hostile = new HostileFrames(seed);
    for (let sent = 0; sent < FRAMES; ) {
      const node = await attacker(victim.port!);
      expect(await node.authenticate({ peer: 'victim' })).toBe(true);
      const judged = judge(victim.maxMessageBytes);
      const before = victim.status().refused;
      // A frame that happens to be plain data must close nothing: the next one is tried.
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

  it(`closes and counts ${STRANGERS} strangers with hostile frames, and reads none`, async () => {
    const { victim, stop } = await befriended();
    const seed = Number(process.env.DS_FIRST_SEED ?? 1);
    const hostile = new HostileFrames(seed);
    const { dropped } = victim.status();
    for (let i = 0; i < STRANGERS; i += 1) {
      const before = refusals(victim);
      const stranger = await attacker(victim.port!);
      stranger.send(hostile.next().bytes);
      await stranger.closed;
      expect(refusals(victim), `replay with seed ${seed}`).toBe(before + 1);
    }
    expect(victim.status().dropped).toEqual(dropped);
    expect(await stop()).toBeGreaterThan(100);
  });
});
