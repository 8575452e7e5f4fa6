import type { Clock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryNetwork } from '@ds/transport/memory';
import * as ot from '../../src/ot.ts';
import { MemoryJournal } from '../ot/memory-journal.ts';

const none = { args: () => [] };
const listener = { args: () => [() => {}] };
const { signal } = new AbortController();

/** Time passes with the turns of the event loop, so a timeout does not depend on the machine. */
function hurriedClock(): Clock {
  const clock = new ManualClock();
  void (async () => {
    for (let turn = 0; turn < 10; turn += 1) await clock.run(1_000);
  })();
  return clock;
}

function clientOptions(): ot.OtDocumentOptions {
  const network = new MemoryNetwork();
  ot.serveOt({ transport: network.join('server'), journal: new MemoryJournal() });
  return {
    transport: network.join('a'),
    id: 'a',
    server: 'server',
    type: ot.textType,
    signal,
    heartbeatIntervalMs: 1_000,
    timeoutMs: 8_000,
    clock: hurriedClock(),
    random: Math.random,
  };
}

sweepValidation(ot, {
  CrdtError: 'constructed only by this package',
  serveOt: {
    args: () => [
      {
        transport: new MemoryNetwork().join('a'),
        journal: new MemoryJournal(),
        type: ot.textType,
        access: () => 'write',
        maxSessionsPerPeer: 1,
        onError: () => {},
      },
    ],
    anyKey: ['0.type'],
    methods: { status: none, close: none },
  },
  openOtDocument: {
    args: () => [clientOptions()],
    anyKey: ['0.type'],
    methods: {
      submit: { args: () => [['a']] },
      flush: { args: () => [{ signal }] },
      onChange: listener,
      onProblem: listener,
      status: none,
      close: none,
    },
    close: (document: ot.OtDocument) => document.close(),
  },
});

sweepValidation(ot.textType, {
  create: none,
  apply: { args: () => ['abc', [1, 'x', { d: 1 }]] },
  transform: { args: () => [[1, 'x'], [{ d: 1 }], 'left'] },
  compose: { args: () => [[1, 'x'], [{ d: 1 }]] },
  normalize: { args: () => [[1, 'x', { d: 1 }]] },
  transformPosition: { args: () => [1, [1, 'x']] },
} as never);
