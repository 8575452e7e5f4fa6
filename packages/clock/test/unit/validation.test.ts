import { sweepValidation } from '@ds/internal/sweep';
import { checkDelay } from '../../src/clock.ts';
import * as conformance from '../../src/conformance.ts';
import * as clocks from '../../src/index.ts';
import * as memory from '../../src/memory.ts';
import { recoveringClock } from '../../src/recovering.ts';

const { CausalContext, DottedVersionVector, IntervalTreeClock, SiblingSet, VersionVector } = clocks;

const none = { args: () => [] };
const clock = (): memory.ManualClock => new memory.ManualClock({ wallMs: 1_000 });
const vector = (): clocks.VersionVector => VersionVector.from([['b', 2]]);
const stamp = { wallMs: 1_200, logical: 3 };
/** Timestamps, dots and intervals may be embedded in a larger object, so extra keys are allowed. */
const value = { args: () => [stamp], anyKey: ['0'] };
const two = { args: () => [stamp, { wallMs: 1_300, logical: 0 }], anyKey: ['0', '1'] };
const lamport = { time: 3, id: 'b' };
const dot = { id: 'b', counter: 3 };
const interval = { earliestMs: 1, latestMs: 2 };
const share = (): clocks.IntervalTreeClock => IntervalTreeClock.seed().fork()[1].event();
const written = (): clocks.SiblingSet<string> =>
  SiblingSet.empty<string>().write('b', 'x', vector());
const version = (): clocks.DottedVersionVector => DottedVersionVector.write('b', vector());
const asBytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const asText = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

const clocksAndInternals = { ...clocks, checkDelay, recoveringClock };
sweepValidation(clocksAndInternals, {
  BoundedClock: {
    args: () => [{ clock: clock(), uncertaintyMs: 5, maxDriftPpm: 100, maxUncertaintyMs: 50 }],
    methods: {
      now: none,
      isPast: { args: () => [1] },
      isFuture: { args: () => [1] },
      synchronize: {
        args: () => [{ askedAtMs: 0, heardAtMs: 0, earliestMs: 998, latestMs: 1_002 }],
        anyKey: ['0'],
      },
      // The signal aborts waits for times in the far future.
      commitWait: { args: () => [1, AbortSignal.timeout(50)] },
    },
  },
  compareIntervals: { args: () => [interval, { earliestMs: 2, latestMs: 3 }], anyKey: ['0', '1'] },
  CausalContext: {
    args: () => [vector()],
    methods: {
      covers: { args: () => ['b', 2] },
      next: { args: () => ['b'] },
      add: { args: () => ['b', 9] },
      merge: { args: () => [new CausalContext(vector())] },
      compare: { args: () => [new CausalContext(vector())] },
    },
  },
  CausalDelivery: {
    args: () => [{ deliver: () => {}, delivered: vector(), maxHeld: 10, maxHeldPerSender: 5 }],
    methods: { receive: { args: () => ['b', vector(), 'message'] }, missing: none },
  },
  CausalStability: {
    args: () => [['a', 'b']],
    methods: {
      add: { args: () => ['c'] },
      remove: { args: () => ['c'] },
      observe: { args: () => ['b', vector()] },
      isStable: { args: () => ['b', 2] },
    },
  },
  checkDelay: { args: () => [1] },
  compareDots: { args: () => [dot, { id: 'c', counter: 3 }], anyKey: ['0', '1'] },
  equalDots: { args: () => [dot, { id: 'c', counter: 3 }], anyKey: ['0', '1'] },
  DottedVersionVector: {
    args: () => ['b', vector()],
    call: DottedVersionVector.write,
    methods: { counterOf: { args: () => ['b'] }, compare: { args: () => [version()] } },
  },
  encodeCausalContext: { args: () => [new CausalContext(vector())] },
  encodeDottedVersionVector: { args: () => [version()] },
  encodeLamport: { args: () => [lamport], anyKey: ['0'] },
  encodeSiblingSet: { args: () => [written(), asBytes] },
  encodeVersionVector: { args: () => [vector()] },
  encodeIntervalTreeClock: { args: () => [share()] },
  decodeCausalContext: { args: () => [clocks.encodeCausalContext(new CausalContext(vector()))] },
  decodeDottedVersionVector: { args: () => [clocks.encodeDottedVersionVector(version())] },
  decodeLamport: { args: () => [clocks.encodeLamport(lamport)] },
  decodeSiblingSet: { args: () => [clocks.encodeSiblingSet(written(), asBytes), asText] },
  decodeVersionVector: { args: () => [clocks.encodeVersionVector(vector())] },
  decodeIntervalTreeClock: { args: () => [clocks.encodeIntervalTreeClock(share())] },
  ClockError: 'thrown by the package, not made by its users',
  HybridLogicalClock: {
    args: () => [
      {
        clock: clock(),
        maxOffsetMs: 500,
        refuseForwardJumps: true,
        startAboveMs: 900,
        upperBoundMs: 9_000,
      },
    ],
    methods: {
      now: none,
      receive: value,
      update: value,
      refresh: none,
      extendUpperBound: { args: () => [() => {}, 10_000] },
      removeUpperBound: { args: () => [() => {}] },
    },
  },
  compareTimestamps: two,
  earlierTimestamp: two,
  laterTimestamp: two,
  floorPreviousTimestamp: value,
  nextTimestamp: value,
  nextWall: value,
  previousTimestamp: value,
  previousWall: value,
  timestampToBigInt: value,
  timestampFromBigInt: { args: () => [77n] },
  readTimestamp: { args: () => [new Uint8Array(9), 1] },
  writeTimestamp: { args: () => [stamp, new Uint8Array(9), 1], anyKey: ['0'] },
  IntervalTreeClock: {
    args: () => [],
    call: IntervalTreeClock.seed,
    methods: {
      fork: none,
      event: none,
      join: { args: () => [share().peek()] },
      compare: { args: () => [share()] },
    },
  },
  compareLamport: { args: () => [lamport, { time: 3, id: 'c' }], anyKey: ['0', '1'] },
  LamportClock: {
    args: () => [{ id: 'a', time: 5, maxAdvance: 100 }],
    methods: { tick: none, receive: { args: () => [lamport], anyKey: ['0'] } },
  },
  SiblingSet: {
    args: () => [[{ id: 'b', counter: 3, values: ['x', 'y'] }]],
    call: SiblingSet.from,
    anyKey: ['0.0'],
    methods: {
      write: { args: () => ['b', 'z', vector()] },
      sync: { args: () => [written()] },
      compare: { args: () => [written()] },
    },
  },
  SortableIds: {
    args: () => [{ clock: { now: () => stamp }, random: () => 0.5 }],
    anyKey: ['0.clock'],
  },
  timestampOfId: { args: () => [new clocks.SortableIds().next()] },
  formatDecimalTimestamp: value,
  formatTimestamp: { args: () => [stamp, 'us'], anyKey: ['0'] },
  formatSortableTimestamp: { args: () => [stamp, 'berlin'], anyKey: ['0'] },
  parseSortableTimestamp: { args: () => ['2024-06-10T06:13:20.123Z-0007-berlin'] },
  parseDecimalTimestamp: { args: () => ['12.0000000003'] },
  parseTimestamp: { args: () => ['1.234,5', 'us'] },
  VectorClock: {
    args: () => [{ id: 'a', resume: vector() }],
    methods: { tick: none, receive: { args: () => [vector()] } },
  },
  VersionVector: {
    args: () => [[['b', 2]]],
    call: VersionVector.from,
    methods: {
      get: { args: () => ['b'] },
      covers: { args: () => ['b', 1] },
      increment: { args: () => ['b'] },
      advance: { args: () => ['b', 9] },
      compare: { args: () => [vector()] },
      merge: { args: () => [vector()] },
      meet: { args: () => [vector()] },
      since: { args: () => [vector()] },
    },
  },
  deadline: {
    args: () => [clock(), 10, new AbortController().signal],
    close: (limit: clocks.Deadline) => limit[Symbol.dispose](),
  },
  recoveringClock: { args: () => [] },
  sleep: {
    // Not a plain object, so that the sweep does not mutate the clock's own fields.
    args: () => [Object.create(clocks.systemClock), 0, AbortSignal.timeout(50)],
  },
});

sweepValidation(memory, {
  ManualClock: {
    args: () => [{ wallMs: 5 }],
    methods: {
      setTimer: { args: () => [5, () => {}] },
      advance: { args: () => [5] },
      run: { args: () => [0] },
      setWall: { args: () => [5] },
    },
  },
});

const quiet = { toBe: () => {}, toEqual: () => {} };
const runner = { describe: () => {}, it: () => {}, expect: () => quiet };

sweepValidation(conformance, {
  clockConformance: { args: () => [{ ...runner, create: () => ({}) }], anyKey: ['0'] },
  runSuite: { args: () => [() => {}, () => true] },
});
