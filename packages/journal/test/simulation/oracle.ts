/** Holds a journal against what its clients and followers were told. */
import type { Reader } from '@ds/storage';
import { DELETED, type Journal, type ReadOptions, type Recorded } from '../../src/index.ts';
import { type AppendClient, COUNTER, ownCount } from './append-client.ts';
import type { Follower } from './consumer.ts';

export interface Evidence {
  readonly journal: Journal;
  readonly store: Reader;
  readonly clients: readonly AppendClient[];
  readonly followers: readonly Follower[];
}

const keyOf = ({ stream, id }: { stream: string; id?: string | undefined }): string =>
  `${stream} ${id}`;

export async function judge(evidence: Evidence): Promise<{ records: number }> {
  const { journal, store, clients, followers } = evidence;
  const all = await readAll(journal, {});
  checkOrder(all);
  const lives = all.filter(({ type }) => type !== DELETED);
  const byId = new Map(lives.map((record) => [keyOf(record), record]));
  insist(byId.size === lives.length, 'a record is there twice');
  for (const client of clients) checkClient(client, byId);
  for (const stream of new Set(lives.map((record) => record.stream))) {
    const own = lives.filter((record) => record.stream === stream);
    const versions = own.map(({ version }) => version);
    insist(
      versions.every((version, i) => version === i + 1),
      `${stream} has gaps`,
    );
    insist((await journal.head(stream)) === own.length, `${stream} has another head`);
    insist(areSame(await readAll(journal, { stream }), own), `${stream} is read otherwise`);
    const count = ownCount(store, stream);
    const isRight = stream.startsWith('t/') ? count >= own.length : count === own.length;
    insist(isRight, `own data counted ${count} of the ${own.length} records of ${stream}`);
  }
  for (const { category, seen } of followers) {
    const wanted = all.filter(
      ({ stream }) => category === undefined || inCategory(stream, category),
    );
    insist(areSame(await readAll(journal, { category }), wanted), `${category} is read otherwise`);
    checkFollower(seen, wanted);
  }
  await checkCounter(journal, lives);
  return { records: all.length };
}

const inCategory = (stream: string, category: string): boolean => stream.startsWith(`${category}/`);

function checkOrder(all: readonly Recorded[]): void {
  for (const [i, { position, recordedAt }] of all.entries()) {
    const last = all[i - 1];
    insist(last === undefined || last.position < position, 'positions do not grow');
    insist(last === undefined || last.recordedAt <= recordedAt, 'time went back');
  }
}

/** The follower that counts has counted each record up to its checkpoint once. */
async function checkCounter(journal: Journal, lives: readonly Recorded[]): Promise<void> {
  for (let isSettled = false; !isSettled; ) {
    const at = await journal.checkpoint(COUNTER);
    let counted = 0;
    const look = journal.moveCheckpoint(
      COUNTER,
      { from: at, to: at, category: 's' },
      {
        with: (own) => {
          counted = ownCount(own, COUNTER);
        },
      },
    );
    // Refused while it is still at work.
    isSettled = await look.then(
      () => true,
      () => false,
    );
    const wanted = lives.filter(
      ({ stream, position }) => inCategory(stream, 's') && position <= at,
    );
    const message = `a follower counted ${counted} of ${wanted.length} records`;
    insist(!isSettled || counted === wanted.length, message);
  }
}

/** What was acknowledged is there, where the client was told, and what was refused is not. */
function checkClient(client: AppendClient, byId: ReadonlyMap<string, Recorded>): void {
  for (const { writes, appended } of client.acknowledged) {
    for (const [i, { stream, records, expectedVersion }] of writes.entries()) {
      // These are deleted now and then.
      if (stream.startsWith('t/')) continue;
      const last = appended.versions[i]!;
      for (const [j, { id }] of records.entries()) {
        const record = byId.get(keyOf({ stream, id }));
        insist(record !== undefined, `${id} was acknowledged and is not in ${stream}`);
        const version = last - records.length + 1 + j;
        insist(record!.version === version, `${id} has version ${record!.version}, not ${version}`);
      }
      const first = last - records.length;
      insist(expectedVersion === undefined || expectedVersion === first, 'an update was lost');
    }
  }
  for (const { stream, records } of client.refused) {
    const isThere = records.some(({ id }) => byId.has(keyOf({ stream, id })));
    insist(!isThere, `${records[0]!.id} was refused and is in ${stream}`);
  }
}

/** It has seen each record once, and nothing that never was, but for what was deleted since. */
function checkFollower(seen: readonly Recorded[], all: readonly Recorded[]): void {
  checkOrder(seen);
  const positions = new Set(seen.map(({ position }) => position));
  const skipped = all.find(({ position }) => !positions.has(position));
  insist(skipped === undefined, `a follower skipped position ${skipped?.position}`);
  const kept = new Map(all.map((record) => [record.position, record]));
  for (const record of seen) {
    const now = kept.get(record.position);
    if (now !== undefined) insist(isSame(now, record), `position ${record.position} has changed`);
    else {
      const isDeleted = all.some(
        ({ type, stream, position }) =>
          type === DELETED && stream === record.stream && position > record.position,
      );
      insist(isDeleted, `a follower saw position ${record.position}, which never was`);
    }
  }
}

async function readAll(journal: Journal, options: ReadOptions): Promise<Recorded[]> {
  const found: Recorded[] = [];
  for await (const page of journal.read(options)) found.push(...page);
  return found;
}

function areSame(a: readonly Recorded[], b: readonly Recorded[]): boolean {
  return a.length === b.length && a.every((record, at) => isSame(record, b[at]!));
}

/** Field by field, since all fields of these records are texts and numbers. */
function isSame(a: Recorded, b: Recorded): boolean {
  return (Object.keys(a) as (keyof Recorded)[]).every((name) => a[name] === b[name]);
}

function insist(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}
