/** Honest traffic that an attack must not disturb, and an oracle for the expected close reasons. */

import { FrameReader } from '@ds/internal/frames';
import { nodeCodec } from '@ds/internal/node-codec';
import type { Transport } from '@ds/transport';
import { expect } from 'vitest';
import { ProtocolError } from '../../src/connection/close-reason.ts';
import type { RefusalReason } from '../../src/index.ts';
import { until } from './cluster.ts';

type Honest = Transport & { close(): Promise<void> };

/**
 * Keeps `friend` and `victim` exchanging messages. `stop` closes both and returns the round count.
 */
export function conversation(
  victim: Honest,
  friend: Honest,
  attacker: string,
): { stop(): Promise<number> } {
  let [turns, down] = [0, 0];
  for (const node of [victim, friend]) {
    const channel = node.channel('talk', (plain) => plain as number);
    channel.onMessage((from, turn) => {
      expect(turn).toBe(turns);
      turns += 1;
      channel.send(from, turns);
    });
    node.onPeer(({ kind, peer }) => {
      if (kind === 'down' && peer !== attacker) down += 1;
      if (kind === 'up' && node === friend) channel.send(victim.self, 0);
    });
  }
  return {
    async stop() {
      const before = turns;
      await until(() => turns > before + 100, 'more conversation');
      expect(down).toBe(0);
      await Promise.all([friend.close(), victim.close()]);
      return turns;
    },
  };
}

/**
 * Returns an oracle that gives the close reason for a frame, or undefined if the frame is valid.
 */
export function judge(maxMessageBytes: number): (frame: Buffer) => RefusalReason | undefined {
  const reader = new FrameReader({ codec: nodeCodec, maxMessageBytes, deliver: () => true });
  return (frame) => {
    try {
      reader.read(frame);
      return undefined;
    } catch (error) {
      if (error instanceof ProtocolError) return error.reason;
      throw error;
    }
  };
}

export function refusals(node: {
  status(): { readonly refused: Readonly<Record<string, number>> };
}): number {
  return Object.values(node.status().refused).reduce((sum, count) => sum + count, 0);
}
