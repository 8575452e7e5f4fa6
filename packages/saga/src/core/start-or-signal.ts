/**
 * Decides a start, a signal, or both: whether the request begins a run, joins one or is refused.
 *
 * The decision is a function of the saga's state, and its events are appended at the version of that
 * state. If the history has changed meanwhile, the append conflicts and the request is decided
 * again. So no request acts on what an earlier read has shown.
 *
 * The signals here are those that go into the history: the ones that the owner can hand to their step
 * at once, and all while a worker of 0.7.0 may run the saga. The others go to the inbox (inbox.ts).
 *
 * A saga may end before it has read all its signals. These pass to its *successor*, the next run under
 * the same id. If one of them was sent with `reuseId`, the append that ends the run also starts the
 * successor. Once it is first in line, a signal starts at most one run, as if it had arrived after the
 * end, so a saga that never reads it does not start indefinitely.
 */
import { jsonEqual } from '@ds/internal';
import { type Definition, isEndless } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import type { Parent, SagaEvent, SignalEvent } from './history.ts';
import type { RunCore } from './run-core.ts';
import { freshKeyRound } from './run-identity.ts';
import { checkedPayload, signalNamed, whyTooLate } from './signal-rules.ts';
import { signalAt } from './step-names.ts';

export interface Start {
  readonly definition: Definition;
  readonly input: unknown;
  /** The worker that is to own the saga. */
  readonly by: string;
  readonly atMs: number;
  readonly reuseId: boolean;
  readonly parent?: Parent | undefined;
}

export interface Signal {
  readonly name: string;
  readonly payload?: unknown;
}

/** It has a start, a signal or both. */
export interface Request {
  readonly start?: Start | undefined;
  readonly signal?: Signal | undefined;
  /** See request-keys.ts. */
  readonly key?: string | undefined;
  /** Set if the journal limits the size of an append. */
  readonly maxBacklogBytes?: number | undefined;
}

type Restart = NonNullable<SignalEvent['restart']>;

/** Limits the signal backlog, which every round has to rewrite. */
const MAX_UNREAD = 1_000;
const MAX_UNREAD_LENGTH = 2 ** 20;
/** The characters of a signal's event besides its payload: mostly its name and key. */
const MAX_SIGNAL_OVERHEAD = 400;

const encoder = new TextEncoder();

/**
 * The events that begin a run.
 * @param blank the core of that run, to which they are not yet applied
 * @param ended the run that it replaces
 */
export function startEvents(
  blank: RunCore,
  { start, signal, key }: Request & { readonly start: Start },
  ended?: RunCore,
): SagaEvent[] {
  const { definition, input, atMs, by, parent } = start;
  const { name: saga, version } = definition;
  // The keys of a builder's plain start recur, so that a service ignores a late duplicate of it.
  const hasFreshKeys = start.reuseId || definition.body || parent;
  const keyRound = hasFreshKeys && freshKeyRound(atMs, ended?.keyRound);
  let started: SagaEvent = keyRound
    ? { type: 'started', saga, version, input, atMs, by, keyRound }
    : { type: 'started', saga, version, input, atMs, by };
  if (key !== undefined && signal === undefined) started = { ...started, key };
  if (parent) started = { ...started, parent };
  const inherited = ended ? rebased(inheritedSignals(ended, definition), ended, input) : [];
  if (ended) started = { ...started, round: ended.round + 1, ...ended.carriedKeys(inherited) };
  // Behind inherited signals, this one may remain unread in turn.
  const restart = inherited.length > 0 && start.reuseId ? {} : undefined;
  const hasUnchecked = inherited.some(({ type }) => type === 'signal-sent');
  const own = signal ? [signalEvent(blank, signal, key, restart, hasUnchecked)] : [];
  return [started, ...inherited, ...own];
}

/** The events of a request for a saga that exists. A repeated start has none. */
export function joinEvents(
  core: RunCore,
  { start, signal, key, maxBacklogBytes }: Request,
): SagaEvent[] {
  const { id, definition } = core;
  const isSameKind = start === undefined || start.definition.name === definition.name;
  if (signal && isSameKind) {
    const restart = start?.reuseId ? restartWith(start.input, core.firstInput) : undefined;
    const event = signalEvent(core, signal, key, restart);
    if (maxBacklogBytes !== undefined) checkBacklogFits(core, event, maxBacklogBytes);
    return [event];
  }
  // The version is ignored, because during a rolling deploy a retry can reach any version.
  if (isSameKind && !start!.parent && jsonEqual(core.firstInput, start!.input)) return [];
  throw idTaken(id, signal && definition.name);
}

/** @param by the name of the other saga, if only that differs */
export function idTaken(id: string, by?: string): SagaError {
  const user = by === undefined ? 'a different saga or with a different input' : `saga '${by}'`;
  const message = `the id '${id}' is in use by ${user}; choose another id`;
  return new SagaError('SAGA_ID_TAKEN', message, { id });
}

/** The events that start the successor of a run which has just ended, if a signal in its history asks for one. */
export function successorEvents(ended: RunCore, atMs: number): SagaEvent[] | undefined {
  if (!isEndless(ended.definition.steps)) return undefined;
  const { successor, owner, round, keyRound } = ended;
  const inherited = inheritedSignals(ended, successor);
  const first = inherited.find(({ restart }) => restart !== undefined);
  if (first === undefined) return undefined;
  const { restart, ...used } = first;
  // The successor may end on an earlier signal, and so leave this one unread in turn. The signal
  // keeps its right to a start only while the runs read some, or they could follow each other for ever.
  const keepsRight = first !== inherited[0] && ended.hasReadSignal;
  const { name: saga, version } = successor;
  const { input = ended.firstInput } = restart!;
  const start = {
    saga,
    version,
    input,
    atMs,
    by: owner!,
    round: round + 1,
    keyRound: freshKeyRound(atMs, keyRound),
  };
  const signals = inherited.map((each) => (each === first && !keepsRight ? used : each));
  return [
    { type: 'started', ...start, ...ended.carriedKeys(inherited) },
    ...rebased(signals, ended, input),
  ];
}

/** The senders usually all pass the same input, and a copy in each signal would fill the backlog. */
function restartWith(input: unknown, inputOfRun: unknown): Restart {
  return jsonEqual(input, inputOfRun) ? {} : { input };
}

/** The signals of `ended`, for a run with another input. */
function rebased(signals: SignalEvent[], ended: RunCore, inputOfRun: unknown): SignalEvent[] {
  return signals.map((event) => {
    if (event.restart === undefined) return event;
    const { input = ended.firstInput } = event.restart;
    return { ...event, restart: restartWith(input, inputOfRun) };
  });
}

/**
 * The signals that a run has in its history and has not read. A successor with rounds also inherits
 * those that it has no step for, and parks at its first `continueAsNew`.
 */
function inheritedSignals(ended: RunCore, { name, steps }: Definition): SignalEvent[] {
  if (name !== ended.definition.name || !isEndless(ended.definition.steps)) return [];
  const unread = [...ended.unread(), ...ended.unchecked];
  return isEndless(steps) ? unread : unread.filter((each) => signalAt(steps, each.name));
}

function signalEvent(
  core: RunCore,
  { name, payload }: Signal,
  key: string | undefined,
  restart: Restart | undefined,
  isBehindUnchecked = core.unchecked.length > 0,
): SignalEvent {
  const { id, definition, ending } = core;
  const [step, node] = signalNamed(name, core);
  const mayRestart = restart !== undefined && isEndless(definition.steps);
  const late = mayRestart && ending === undefined ? undefined : whyTooLate(core, step);
  if (late) throw new SagaError('SAGA_NOT_POSSIBLE', late, { id });
  checkBacklog(step, core);
  const checked = definition.isOutline ? undefined : checkedPayload(node, payload);
  // A checked signal would overtake those that the owner has yet to check, so it waits with them.
  const event: SignalEvent =
    definition.isOutline || isBehindUnchecked
      ? { type: 'signal-sent', name: step, payload }
      : { type: 'signalled', name: step, payload: checked };
  if (key === undefined && !mayRestart) return event;
  return { ...event, ...(key && { key }), ...(mayRestart && { restart }) };
}

function checkBacklog(step: string, core: RunCore): void {
  const { id, definition, signals, steps } = core;
  // The backlog for later rounds never blocks a signal that this round is waiting for.
  const isForLater =
    isEndless(definition.steps) && (signals.has(step) || steps.get(step)?.status === 'ended');
  let backlog: string | undefined;
  if (core.unchecked.length + (isForLater ? core.unread().length : 0) >= MAX_UNREAD) {
    backlog = `a backlog of ${MAX_UNREAD} signals`;
  } else if (isForLater && core.signalLength >= MAX_UNREAD_LENGTH) {
    backlog = `a signal backlog of ${MAX_UNREAD_LENGTH} characters`;
  } else return;
  const message = `the signal '${step}' was rejected: saga '${id}' has ${backlog}; retry later`;
  throw new SagaError('SAGA_NOT_POSSIBLE', message, { id });
}

/** A new round rewrites the backlog in one append. If that were too large, the saga could not go on. */
function checkBacklogFits(core: RunCore, event: SignalEvent, maxBytes: number): void {
  if (!isEndless(core.definition.steps)) return;
  const backlog = [...core.unread(), ...core.unchecked];
  if (backlog.length === 0) return;
  // A character takes at most three bytes. Most backlogs are far from the limit, and are not encoded.
  const added = JSON.stringify([core.firstInput, core.unchecked, event]).length;
  if (3 * (core.signalLength + added + MAX_SIGNAL_OVERHEAD * backlog.length) <= maxBytes) return;
  if (encoder.encode(JSON.stringify([core.firstInput, backlog, event])).length <= maxBytes) return;
  const { id } = core;
  const message = `the signal '${event.name}' was rejected: the signal backlog of saga '${id}' would exceed ${maxBytes} bytes; retry later`;
  throw new SagaError('SAGA_NOT_POSSIBLE', message, { id });
}
