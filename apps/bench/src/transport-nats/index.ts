/** The message rate between two processes through one NATS server, against the plain client. */
import type { Bench } from '../bench.ts';

const rate = { better: 'higher', target: 'ratio >= 0.8' } as const;

export const bench: Bench = {
  package: 'transport-nats',
  ours: 'ours',
  peers: ['nats'],
  settings: { 'duration-ms': '2000' },
  measures: [
    { name: '100 B one-way', unit: 'messages/s', ...rate },
    { name: '4 KiB one-way', unit: 'messages/s', ...rate },
    { name: '64 KiB one-way', unit: 'messages/s', ...rate },
    { name: '100 B request, 1 in flight', unit: 'round trips/s', ...rate },
  ],
};
