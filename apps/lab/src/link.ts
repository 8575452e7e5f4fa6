/**
 * The plan of a run, and its form in a link: `#scenario=raft&seed=1&faults=2500.crash.a&at=2600`.
 *
 * Invariant: a plan determines its run, so a link needs no recorded state.
 */
import { CATALOG, SCENARIO_IDS, type ScenarioId, type ScenarioInfo } from './catalog.ts';
import { CLOCKS, type ClockSetting, type DiskSetting, type Fault } from './faults.ts';

/** A visitor's request. It is sent after all events and faults up to `atMs`. */
export interface Call {
  readonly atMs: number;
  /** One of the scenario's `client.buttons`. */
  readonly name: string;
  readonly node: string;
}

export interface Plan {
  readonly scenario: ScenarioId;
  readonly seed: number;
  /** In order of time. Without them, the scenario runs its script, or searches for its bug. */
  readonly faults?: readonly Fault[] | undefined;
  /** In order of time. They add to the scenario's own workload. */
  readonly calls?: readonly Call[] | undefined;
  /** Of the planted bug: the numbers of the requests that remain after shrinking. @default all */
  readonly requests?: readonly number[] | undefined;
  /** Of the planted bug: runs the unchanged code instead. */
  readonly isBugRemoved?: boolean | undefined;
}

export interface Link {
  readonly plan: Plan;
  /** The position at which the page opens, paused. */
  readonly atMs?: number | undefined;
}

export class LinkError extends Error {
  override readonly name = 'LinkError';
}

export const MAX_FAULTS = 200;
export const MAX_SEED = 999_999_999;
const MAX_REQUEST = 1_000;
const MAX_POSITION_MS = 1_000_000;
const KINDS = ['crash', 'restart', 'isolate', 'reconnect', 'cut', 'heal', 'clock', 'disk'] as const;

export function formatLink({ plan, atMs }: Link): string {
  const { scenario, seed, faults, calls, requests, isBugRemoved } = plan;
  const fields = {
    scenario,
    seed,
    faults: faults?.map(formatFault).join(','),
    calls: calls?.map(({ atMs, name, node }) => `${atMs}.${name}.${node}`).join(','),
    requests: requests?.join(','),
    bug: isBugRemoved ? 'off' : undefined,
    at: atMs,
  };
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return `#${given.map(([name, value]) => `${name}=${value}`).join('&')}`;
}

function formatFault(fault: Fault): string {
  const detail = 'peer' in fault ? [fault.peer] : 'setting' in fault ? [fault.setting] : [];
  return [fault.atMs, fault.kind, fault.node, ...detail].join('.');
}

/**
 * Parses a URL, or only its fragment.
 * @throws {LinkError} with the cause and the offending value
 */
export function parseLink(text: string): Link {
  const fields = new URLSearchParams(text.slice(text.indexOf('#') + 1));
  const scenario = choice('scenario', fields.get('scenario') ?? 'raft', SCENARIO_IDS);
  const names = ['scenario', 'seed', 'faults', 'at'];
  if (CATALOG[scenario].client) names.push('calls');
  if (scenario === 'planted-bug') names.push('requests', 'bug');
  for (const name of fields.keys()) {
    choice('a parameter', name, names);
    if (fields.getAll(name).length > 1) throw new LinkError(`${name} must be given only once`);
  }
  const read = <T>(name: string, parse: (value: string) => T): T | undefined =>
    fields.has(name) ? parse(fields.get(name)!) : undefined;
  const plan: Plan = {
    scenario,
    seed: read('seed', (value) => integer('seed', value, MAX_SEED)) ?? 1,
    faults: read('faults', (value) =>
      list('faults', value)
        .map((each) => parseFault(each, CATALOG[scenario]))
        .sort((a, b) => a.atMs - b.atMs),
    ),
    calls: read('calls', (value) =>
      list('calls', value)
        .map((each) => parseCall(each, CATALOG[scenario]))
        .sort((a, b) => a.atMs - b.atMs),
    ),
    requests: read('requests', (value) =>
      list('requests', value).map((each) => integer('a request', each, MAX_REQUEST)),
    ),
    isBugRemoved: read('bug', (value) => choice('bug', value, ['on', 'off']) === 'off'),
  };
  if (plan.faults === undefined && (plan.requests !== undefined || plan.isBugRemoved)) {
    throw new LinkError('requests and bug=off must come with faults');
  }
  if (scenario === 'planted-bug' && plan.faults === undefined && plan.calls !== undefined) {
    throw new LinkError('calls must come with faults, because a search sends no calls');
  }
  return { plan, atMs: read('at', (value) => integer('at', value, MAX_POSITION_MS)) };
}

function parseFault(text: string, { nodes, diskFaults, repairMs }: ScenarioInfo): Fault {
  const parts = text.split('.');
  const [time = '', givenKind = '', givenNode = '', detail = ''] = parts;
  const atMs = integer("a fault's time", time, repairMs - 1);
  const kind = choice("a fault's kind", givenKind, KINDS);
  const node = choice("a fault's node", givenNode, nodes);
  const length = ['cut', 'heal', 'clock', 'disk'].includes(kind) ? 4 : 3;
  if (parts.length !== length) {
    throw new LinkError(`a ${kind} fault must have ${length} parts, got ${quote(text)}`);
  }
  if (kind === 'clock') {
    const settings = Object.keys(CLOCKS) as ClockSetting[];
    return { atMs, kind, node, setting: choice('a clock setting', detail, settings) };
  }
  if (kind === 'disk') {
    const settings: DiskSetting[] = ['healthy', ...diskFaults];
    return { atMs, kind, node, setting: choice('a disk setting', detail, settings) };
  }
  if (kind !== 'cut' && kind !== 'heal') return { atMs, kind, node };
  const peers = nodes.filter((id) => id !== node);
  return { atMs, kind, node, peer: choice("a link's other end", detail, peers) };
}

function parseCall(text: string, { client, repairMs }: ScenarioInfo): Call {
  const parts = text.split('.');
  if (parts.length !== 3) throw new LinkError(`a call must have 3 parts, got ${quote(text)}`);
  const [time = '', name = '', node = ''] = parts;
  return {
    atMs: integer("a call's time", time, repairMs - 1),
    name: choice("a call's name", name, Object.keys(client!.buttons)),
    node: choice("a call's node", node, client!.nodes),
  };
}

function list(name: string, text: string): string[] {
  const items = text === '' ? [] : text.split(',');
  if (items.length <= MAX_FAULTS) return items;
  throw new LinkError(`${name} must have at most ${MAX_FAULTS} items, got ${items.length}`);
}

function integer(name: string, text: string, max: number): number {
  if (/^\d+$/.test(text) && Number(text) <= max) return Number(text);
  throw new LinkError(`${name} must be an integer from 0 to ${max}, got ${quote(text)}`);
}

function choice<T extends string>(name: string, text: string, choices: readonly T[]): T {
  if (choices.includes(text as T)) return text as T;
  throw new LinkError(`${name} must be one of ${choices.join(', ')}, got ${quote(text)}`);
}

function quote(text: string): string {
  return `'${text.length > 40 ? `${text.slice(0, 40)}…` : text}'`;
}

/** Such as `1 fault, 14 requests`. */
export function sizeOf({ faults, requests }: Plan): string {
  const countOf = (count = 0, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
  return `${countOf(faults?.length, 'fault')}, ${countOf(requests?.length, 'request')}`;
}
