import { systemClock } from '@ds/clock';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryNetwork } from '@ds/transport/memory';
import * as exported from '../../src/index.ts';
import { PRESETS } from '../../src/settings.ts';

const signal = new AbortController().signal;

sweepValidation(exported, {
  GossipError: 'an error class, which only the package constructs',
  openGossip: {
    args: () => [
      {
        cluster: 'shop',
        transport: new MemoryNetwork().join('a'),
        seeds: ['b'],
        address: 'a:1',
        metadata: { role: 'api' },
        preset: 'local',
        clock: systemClock,
        random: Math.random,
        onProblem: () => {},
        ...PRESETS.local,
      },
    ],
    anyKey: ['0.metadata', '0.clock'],
    close: (gossip: exported.Gossip) => gossip.close(),
    methods: {
      members: { args: () => [{ all: true }] },
      isAlive: { args: () => ['a'] },
      onChange: { args: () => [() => {}] },
      onBroadcast: { args: () => [() => {}] },
      setMetadata: { args: () => [{ role: 'db' }], anyKey: ['0'] },
      broadcast: { args: () => ['hello'] },
      leave: { args: () => [{ signal }] },
    },
  },
});
