/**
 * The registry of this worker's saga definitions, by name and version.
 *
 * The step structure of each version is stored in the journal on first use. A version whose steps
 * have changed since is rejected with a diff, because existing histories would no longer replay.
 */
import type { Journal } from '@ds/journal';
import type { Definition, Node, Sequence } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';

export class Definitions {
  readonly #known = new Map<string, Definition>();

  constructor(sagas: readonly Definition[]) {
    for (const each of sagas) {
      const title = titleOf(each);
      if (this.#known.has(title)) {
        throw new TypeError(`openSagas: ${title} is listed twice in sagas`);
      }
      if (each.steps.length === 0) {
        const advice =
          'step() returns a new saga, so chain the calls: saga(...).step(...).step(...)';
        throw new TypeError(`openSagas: ${title} has no steps; ${advice}`);
      }
      this.#known.set(title, each);
    }
  }

  /** The name and version of each definition. */
  get titles(): readonly string[] {
    return [...this.#known.keys()];
  }

  /** @throws {SagaError} `SAGA_UNKNOWN_DEFINITION` */
  get(name: string, version: number, id?: string): Definition {
    const found = this.#known.get(titleOf({ name, version }));
    if (found !== undefined) return found;
    const versions = [...this.#known.values()].filter((each) => each.name === name);
    const known = versions.map((each) => each.version).join(', ');
    const others = known === '' ? 'none' : `version ${known}`;
    const message = `${titleOf({ name, version })} was not passed to openSagas; registered: ${others}`;
    throw new SagaError('SAGA_UNKNOWN_DEFINITION', message, { id });
  }

  /** Returns the highest registered version of a saga, which `continueAsNew` switches to. */
  newest(definition: Definition): Definition {
    return [...this.#known.values()].reduce((newest, each) => {
      return each.name === newest.name && each.version > newest.version ? each : newest;
    }, definition);
  }

  /** @throws {SagaError} `SAGA_DEFINITION_CHANGED` */
  async check<Tx>(journal: Journal<Tx>): Promise<void> {
    for (const each of this.#known.values()) await checkSignature(journal, each);
  }
}

async function checkSignature<Tx>(journal: Journal<Tx>, definition: Definition): Promise<void> {
  const stream = `saga-outline/${definition.name}/${definition.version}`;
  const now = signatureOf(definition.steps);
  const record = { type: 'outlined', data: { steps: now }, id: 'outline' };
  const before = await storedSignature(journal, stream);
  // The fixed record id makes the first of two concurrent workers win.
  if (before === undefined) await journal.append([{ stream, records: [record] }]);
  const kept = before ?? (await storedSignature(journal, stream)) ?? now;
  const difference = differenceOf(kept, now);
  if (difference === '') return;
  const title = titleOf(definition);
  const advice = `give the new steps version ${definition.version + 1}, and keep the old ones`;
  const message = `${title} has different steps than when it was first used; ${advice}:\n${difference}`;
  throw new SagaError('SAGA_DEFINITION_CHANGED', message);
}

async function storedSignature<Tx>(
  journal: Journal<Tx>,
  stream: string,
): Promise<readonly string[] | undefined> {
  for await (const [first] of journal.read({ stream, limit: 1 })) {
    return (first!.data as { readonly steps: readonly string[] }).steps;
  }
  return undefined;
}

/** A line diff: the differing lines in step order, prefixed with `-` or `+`. */
export function differenceOf(before: readonly string[], after: readonly string[]): string {
  if (before.join('\n') === after.join('\n')) return '';
  let start = 0;
  while (before[start] !== undefined && before[start] === after[start]) start += 1;
  let end = 0;
  const shorter = Math.min(before.length, after.length) - start;
  while (end < shorter && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  const removed = before.slice(start, before.length - end).map((line) => `- ${line}`);
  const added = after.slice(start, after.length - end).map((line) => `+ ${line}`);
  return [...removed, ...added].join('\n');
}

function titleOf({ name, version }: Pick<Definition, 'name' | 'version'>): string {
  return `saga '${name}' version ${version}`;
}

/**
 * The steps of a saga as lines of text: the structure that its histories depend on. Functions,
 * timeouts and retry policies are not part of it, and may change within a version.
 */
function signatureOf(steps: Sequence, indent = ''): string[] {
  return steps.flatMap((node) => [indent + lineOf(node), ...innerLines(node, `${indent}  `)]);
}

function innerLines(node: Node, indent: string): string[] {
  if (node.kind === 'saga') return signatureOf(node.steps, indent);
  if (node.kind !== 'parallel' && node.kind !== 'choice') return [];
  return Object.entries(node.branches).flatMap(([name, branch]) => {
    return [`${indent}branch ${name}`, ...signatureOf(branch, `${indent}  `)];
  });
}

function lineOf(node: Node): string {
  switch (node.kind) {
    case 'parallel':
      return 'parallel';
    case 'step':
    case 'transaction': {
      const title = `${node.isPivot ? 'pivot' : node.kind} ${node.name}`;
      return node.compensate ? `${title}, can be undone` : title;
    }
    case 'signal':
      return `signal ${node.name}${node.timeoutMs === undefined ? '' : ', with a timeout'}`;
    case 'again':
      return node.name;
    default:
      return `${node.kind} ${node.name}`;
  }
}
