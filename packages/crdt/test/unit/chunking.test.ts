/** Updates larger than the transport's message limit arrive in chunks. */
import { ManualClock } from '@ds/clock/memory';
import { seededRandom } from '@ds/sim';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { orSet, Text } from '../../src/index.ts';
import { DeltaReplica, type Replicable, replicate, type SyncTransport } from '../../src/sync.ts';

/** Connects two replicas with a message limit of 1,000 bytes and a loss rate of `lost`. */
function connect(copies: readonly Replicable[], lost = 0) {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock, maxMessageBytes: 1000 });
  const random = seededRandom(1, 'losses');
  const replicators = copies.map((copy, index) => {
    const transport = network.join(`${index}`);
    const lossy: SyncTransport = {
      channel(name, decode) {
        const channel = transport.channel(name, decode);
        return {
          send: (to, message) => (random() < lost ? 'queued' : channel.send(to, message)),
          onMessage: (handle) => channel.onMessage(handle),
        };
      },
      peers: () => transport.peers(),
      onPeer: (listen) => transport.onPeer(listen),
    };
    return replicate(copy, lossy, { clock, maxUpdateBytes: 300 });
  });
  const pass = (seconds: number): void => {
    for (let step = 0; step < 50 * seconds; step += 1) clock.advance(20);
  };
  return { replicators, pass };
}

const type = orSet<string>();

function setOf(count: number, replica: number): DeltaReplica<ReturnType<typeof type.initial>> {
  const set = new DeltaReplica({ type, replica, maxDeltas: 8 });
  for (let nth = 0; nth < count; nth += 1) {
    set.change((state, self) => type.mutators.add(state, self, `element ${nth} of ${replica}`));
  }
  return set;
}

describe('an update larger than a message', () => {
  it.each([0, 0.1, 0.3])('arrives in chunks at a loss rate of %s', (lost) => {
    const [first, second] = [setOf(2000, 1), setOf(300, 2)];
    const { pass, replicators } = connect([first, second], lost);
    pass(5);
    // Both keep editing during the transfer.
    first.change((state, self) => type.mutators.add(state, self, 'late'));
    second.change((state, self) => type.mutators.add(state, self, 'later'));
    pass(600);
    for (const { value } of [first, second]) expect((value as Set<string>).size).toBe(2302);
    expect(replicators.map((one) => one.status().rejected)).toEqual([0, 0]);
  });

  it('may be a paste of three-byte characters', () => {
    const [first, second] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
    first.insert(0, '中'.repeat(5000));
    const { pass } = connect([first, second]);
    pass(30);
    expect(`${second}`).toBe(`${first}`);
  });
});
