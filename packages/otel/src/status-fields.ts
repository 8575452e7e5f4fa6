/**
 * Flattens a `status()` result into samples.
 *
 * A status carries no schema, so field names decide. The defaults are the safe ones: an unknown
 * number is a gauge, and an unknown string, which may contain user data, is left out.
 */
import { isPlainObject } from '@ds/internal';
import type { Attributes } from '@opentelemetry/api';

export interface Sample {
  /** The metric name after the source's prefix, as in `.peers.match_index`. */
  readonly suffix: string;
  /** A flag is a gauge of 0 or 1. */
  readonly kind: 'counter' | 'gauge' | 'flag';
  readonly unit: string;
  readonly value: number;
  readonly attributes: Attributes;
}

type Fields = Readonly<Record<string, unknown>>;

const words = (list: string): ReadonlySet<string> => new Set(list.trim().split(/\s+/));

/** Totals that never decrease. In an object of this name, every number is one. */
const COUNTERS = words(`
  acknowledged allowed allowedAlone antiEntropy appliedUpdates backwardJumps cacheHits cacheMisses
  checkpoints cleanReads commits conflicts deadlocks deletions delivered dirtyReads dropped
  droppedBroadcasts droppedMembers electionsStarted errors failedJobs failedLoads failovers
  filterPasses filterRejections flushes forgotten forwardJumps gaps hintsDelivered hintsDropped hits
  lateRecords loads loadsAlone logBytesWritten lostResponses merges messagesRefused messagesSent
  misses moves overflows pagesRead pagesWritten readRepairs received refused refusedRemotes
  refutations rejected removals requests retries sent sentBytes sentUpdates shed shielded
  snapshotsInstalled staleHits syncs tableBytesRead tableBytesWritten tombstonesCollected written`);

/**
 * Field names that are counters in one package's status, but gauges elsewhere. Each is mapped to
 * another field by whose presence that status is recognized.
 */
const COUNTERS_BESIDE = new Map([
  ['committed', 'deadlocks'],
  ['failed', 'deadlocks'],
  ['snapshots', 'neighbors'],
]);

/** Strings from a small, fixed set of lower-case words. */
const STATES = words('access debt levelZero memtables replication role state task writers');

/** Fields of which only the presence is reported: errors, their messages, a leader, a server. */
const PRESENCE = words(`
  error failure lastError lastJobFailure lastProblem lastRejection leader plan problem server
  trouble`);

/** Collections whose items are reported separately, with the attribute that identifies an item. */
const COLLECTIONS = new Map([
  ['followers', 'ds.peer'],
  ['groups', 'ds.raft.group'],
  ['levels', 'ds.level'],
  ['links', 'ds.peer'],
  ['neighbors', 'ds.peer'],
  ['nodes', 'ds.peer'],
  ['partitions', 'ds.partition'],
  ['peers', 'ds.peer'],
  ['projections', 'ds.projection'],
  ['shards', 'ds.shard'],
  ['tasks', 'ds.task'],
]);
const IDENTIFIERS = ['id', 'name', 'node', 'partition', 'task'];

/** Objects whose keys are data, and must not become metric names. Only their size is reported. */
const COUNTED = words('places rooms silentOwners steps');
/** The user's values in the status of a saga. */
const IGNORED = words('input results');

const MAX_DEPTH = 5;

/** @param counters further field names that are totals */
export function* samplesOf(status: unknown, counters: readonly string[]): Generator<Sample> {
  function* visit(
    path: string[],
    value: unknown,
    owner: Fields,
    attributes: Attributes,
  ): Generator<Sample> {
    const field = path.at(-1) ?? '';
    const sample = (kind: Sample['kind'], number: number, at = path): Sample => ({
      ...metricOf(at),
      kind,
      value: at.at(-1)?.endsWith('Ms') ? number / 1000 : number,
      attributes,
    });
    if (path.length > MAX_DEPTH || IGNORED.has(field)) return;
    // The random id of a Raft group, or of its predecessor, measures nothing.
    if (field === 'group' && path.includes('configuration')) return;
    if (typeof value === 'number' || typeof value === 'bigint') {
      const beside = COUNTERS_BESIDE.get(field);
      const isTotal =
        path.slice(-2).some((name) => COUNTERS.has(name) || counters.includes(name)) ||
        (beside !== undefined && beside in owner);
      if (Number.isFinite(Number(value)))
        yield sample(isTotal ? 'counter' : 'gauge', Number(value));
    } else if (typeof value === 'boolean' || PRESENCE.has(field)) {
      yield sample('flag', value ? 1 : 0);
    } else if (typeof value === 'string') {
      if (!STATES.has(field) || !/^[a-z-]{1,32}$/.test(value)) return;
      yield { ...sample('flag', 1), attributes: { ...attributes, 'ds.state': value } };
    } else if (Array.isArray(value) || isPlainObject(value)) {
      const fields = Object.entries(value as Fields);
      const attribute = COLLECTIONS.get(field);
      if (!attribute && !COUNTED.has(field) && !Array.isArray(value)) {
        for (const [name, inner] of fields)
          yield* visit([...path, name], inner, value as Fields, attributes);
        return;
      }
      yield sample('gauge', fields.length, [...path, 'count']);
      for (const [key, item] of fields as [string, Fields][]) {
        if (!attribute || !isPlainObject(item)) continue;
        const identifier = Array.isArray(value)
          ? IDENTIFIERS.find((name) => name in item)
          : undefined;
        const identified = {
          ...attributes,
          [attribute]: String(identifier ? item[identifier] : key),
        };
        for (const [name, inner] of Object.entries(item)) {
          if (name !== identifier) yield* visit([...path, name], inner, item, identified);
        }
      }
    }
  }
  for (const [name, value] of Object.entries(rootOf(status))) {
    yield* visit([name], value, status as Fields, {});
  }
}

/**
 * Returns the fields of a status. Two statuses are bare collections, and get a field name here: an
 * array becomes `nodes` (a balancer's), and an object of Raft statuses becomes `groups`.
 */
function rootOf(status: unknown): Fields {
  if (Array.isArray(status)) return { nodes: status };
  if (typeof status !== 'object' || status === null) {
    throw new TypeError(
      `status() must return an object, got ${status === null ? 'null' : typeof status}`,
    );
  }
  const values = Object.values(status);
  const isRaft = (value: unknown): boolean =>
    isPlainObject(value) && 'commitIndex' in (value as Fields);
  return values.length > 0 && values.every(isRaft) ? { groups: status } : (status as Fields);
}

function metricOf(path: readonly string[]): Pick<Sample, 'suffix' | 'unit'> {
  const field = path.at(-1) ?? '';
  const suffix = path
    .map((name) => name.replace(/Ms$/, '').replace(/([a-z\d])([A-Z])/g, '$1_$2'))
    .map((name) => `.${name.toLowerCase().replace(/\W/g, '_')}`)
    .join('');
  if (field.endsWith('Ms')) return { suffix, unit: 's' };
  return { suffix, unit: /^bytes|Bytes/.test(field) ? 'By' : '' };
}
