import { sweepValidation } from '@ds/internal/sweep';
import { BoundedClock } from '../../src/index.ts';
import { ManualClock } from '../../src/memory.ts';
import * as ntp from '../../src/ntp.ts';

const clock = (): ManualClock => new ManualClock({ wallMs: 1_000 });
const bounded = (): BoundedClock => new BoundedClock({ clock: clock(), uncertaintyMs: 5 });
const { signal } = new AbortController();
const options = (): ntp.NtpSourceOptions => ({
  servers: ['a'],
  request: async (_server, packet) => ntp.answerNtpRequest(packet, bounded()),
  maxFalsetickers: 0,
  samples: 1,
  spacingMs: 1,
  timeoutMs: 1,
  maxDriftPpm: 1,
  clock: clock(),
  random: () => 0.5,
});

sweepValidation(ntp, {
  ClockError: 'constructed only by this package',
  answerNtpRequest: { args: () => [new Uint8Array(48).fill(0x23), bounded()] },
  ntpSource: {
    args: () => [options()],
    methods: { measure: { args: () => [{ signal }] }, status: { args: () => [] } },
  },
  synchronizeClock: {
    args: () => [bounded(), ntp.ntpSource(options()), { intervalMs: 9, signal, onError: () => {} }],
    anyKey: ['1'],
  },
});
