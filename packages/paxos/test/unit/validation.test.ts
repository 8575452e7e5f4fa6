import { systemClock } from '@ds/clock';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import * as exported from '../../src/index.ts';

const signal = new AbortController().signal;
const timing = { heartbeatIntervalMs: 100, electionTimeoutMs: 500 };
const close = (opened: { close(): unknown }) => opened.close();

function group(): exported.GroupOptions {
  return {
    transport: new MemoryNetwork().join('a'),
    members: ['a'],
    name: 'n',
    clock: systemClock,
  };
}

function member(): exported.PaxosOptions {
  return {
    ...group(),
    store: new MemoryStore(),
    bootstrap: true,
    onProblem() {},
    timeoutMs: 25_000,
    random: Math.random,
  };
}

sweepValidation(exported, {
  PaxosError: 'an error class, which only the package constructs',
  openBully: {
    args: () => [{ ...group(), ...timing, canLead: () => true }],
    anyKey: ['0.clock'],
    close,
    methods: { onLeader: { args: () => [() => {}] } },
  },
  openPaxos: {
    args: () => [member()],
    anyKey: ['0.clock'],
    close,
    methods: {
      propose: { args: () => ['name', 'value', { signal }] },
      learn: { args: () => ['name', { signal }] },
    },
  },
  openPaxosKv: {
    args: () => [{ ...member(), ...timing, retainedLogBytes: 1000 }],
    anyKey: ['0.clock'],
    close,
  },
  forceNewInstallation: {
    async args() {
      const options = member();
      await close(await exported.openPaxos(options));
      return [{ store: options.store, random: Math.random }];
    },
  },
});
