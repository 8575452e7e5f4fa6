/**
 * Checks a saga from external observations: the order of service calls, the data that transactions
 * left in the store, and the reported outcome.
 */
import type { RunStatus } from '../../src/index.ts';
import type { Stop } from './plan.ts';
import type { Note } from './services.ts';

export interface Evidence {
  readonly id: string;
  readonly way: readonly Stop[];
  readonly notes: readonly Note[];
  readonly status: RunStatus;
  /** How often a transaction was committed and compensated. */
  readonly committed: (path: string) => { readonly run: number; readonly undone: number };
}

/** Returns the violations. */
export function judge(evidence: Evidence): string[] {
  return [
    ...orderFaults(evidence),
    ...overlapFaults(evidence),
    ...(evidence.status.ending === 'completed' ? completionFaults(evidence) : undoFaults(evidence)),
    ...transactionFaults(evidence),
  ].map((fault) => `saga ${evidence.id}, ${evidence.status.ending}: ${fault}`);
}

type Find = (what: Note['what'], path: string, undoes: boolean) => readonly number[];

/** Returns a function that finds matching notes by index. */
function finder(notes: readonly Note[]): Find {
  return (what, path, undoes) =>
    notes.flatMap((note, at) => {
      return note.what === what && note.path === path && note.undoes === undoes ? [at] : [];
    });
}

/** Steps run in order and are compensated in reverse, also after a crash. */
function orderFaults({ way, notes }: Evidence): string[] {
  const faults: string[] = [];
  const find = finder(notes);
  const firstUndo = notes.findIndex((note) => note.undoes);
  for (const stop of way) {
    const begun = find('begin', stop.path, false);
    if (begun.length === 0) continue;
    if (firstUndo >= 0 && begun.at(-1)! > firstUndo) {
      faults.push(`${stop.path} began although the saga was being undone`);
    }
    for (const { path, kind } of stop.before) {
      if (kind === 'transaction') continue;
      const done = find('effect', path, false)[0] ?? Number.POSITIVE_INFINITY;
      if (done > begun[0]!) faults.push(`${stop.path} began before ${path} had happened`);
      if (find('begin', path, false).at(-1)! > begun[0]!) {
        faults.push(`${path} began again after ${stop.path}: its end was not kept`);
      }
      const undone = find('begin', path, true)[0];
      if (undone === undefined || stop.undo !== 'possible' || stop.kind === 'transaction') continue;
      const undoneBefore = find('effect', stop.path, true)[0] ?? Number.POSITIVE_INFINITY;
      const happened = find('effect', stop.path, false).length > 0;
      if (happened && undoneBefore > undone) {
        faults.push(`${path} was undone before ${stop.path}, which came after it`);
      }
    }
    const last = Math.max(...stop.before.map(({ path }) => find('effect', path, false)[0] ?? -1));
    const sleptMs = last < 0 ? 0 : notes[begun[0]!]!.atMs - notes[last]!.atMs;
    if (last >= 0 && sleptMs < stop.sleptMs) {
      faults.push(`${stop.path} began after ${sleptMs} ms, not after ${stop.sleptMs}`);
    }
  }
  return faults;
}

function overlapFaults({ notes }: Evidence): string[] {
  const running = new Map<string, number>();
  const faults: string[] = [];
  for (const { what, path, undoes, boot } of notes) {
    if (what === 'effect') continue;
    // A step and its compensation must not overlap either.
    const isBusy = running.get(path) === boot;
    if (what === 'begin' && isBusy) {
      faults.push(`${path} was ${undoes ? 'undone' : 'begun'} while it was running`);
    }
    if (what === 'begin') running.set(path, boot);
    else if (isBusy) running.delete(path);
  }
  return faults;
}

function completionFaults({ way, notes, status }: Evidence): string[] {
  const find = finder(notes);
  const faults = notes.some(({ undoes }) => undoes) ? ['it was undone all the same'] : [];
  for (const { path, kind } of way) {
    const isMissing = kind !== 'transaction' && find('effect', path, false).length === 0;
    if (isMissing) faults.push(`${path} has not happened`);
    const result = path.split('/').reduce<unknown>((results, name) => {
      return (results as Record<string, unknown> | undefined)?.[name];
    }, status.results);
    if (result !== `result of ${path}`) faults.push(`the result of ${path} is lost`);
  }
  return faults;
}

function undoFaults({ way, notes }: Evidence): string[] {
  const find = finder(notes);
  return way.flatMap(({ path, kind, undo }) => {
    const happened = find('effect', path, false);
    if (kind === 'transaction' || happened.length === 0) return [];
    if (undo === 'never') return [`it was undone although ${path} had happened`];
    const undone = find('effect', path, true)[0];
    if (undo === 'needless') return [];
    if (undone === undefined) return [`${path} was not undone`];
    return undone > happened[0]! ? [] : [`${path} happened after it was undone`];
  });
}

function transactionFaults({ way, status, committed }: Evidence): string[] {
  return way.flatMap(({ path, kind, undo }) => {
    if (kind !== 'transaction') return [];
    const { run, undone } = committed(path);
    const isRight =
      status.ending === 'completed'
        ? run === 1 && undone === 0
        : run <= (undo === 'never' ? 0 : 1) && undone === (undo === 'possible' ? run : 0);
    const counts = `committed ${run} times, undone ${undone} times`;
    return isRight ? [] : [`transaction ${path} was ${counts}`];
  });
}
