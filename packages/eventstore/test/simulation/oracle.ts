/** Checks the journal against the tellers' responses, and the read models against the journal. */
import { eachRecord, type Journal, type JournalRecord } from '@ds/journal';
import type { ReadModel } from '../../src/index.ts';
import type { Entry, Moved } from './bank.ts';
import { FLEETING, insist, type Teller, type Told } from './teller.ts';

export interface Evidence {
  readonly journal: Journal;
  readonly tellers: readonly Teller[];
  /** Each read model and the streams that it covers. */
  readonly models: readonly { readonly model: ReadModel<Entry>; readonly of: RegExp }[];
}

interface History {
  readonly records: JournalRecord[];
  /** The balance after each version, from 0 on. */
  readonly balances: number[];
}

export async function judge({ journal, tellers, models }: Evidence): Promise<number> {
  const histories = new Map<string, History>();
  let count = 0;
  for await (const record of eachRecord(journal.read())) {
    count += 1;
    if (record.type !== 'moved') continue;
    const { stream, version } = record;
    const history = histories.get(stream) ?? { records: [], balances: [0] };
    histories.set(stream, history);
    const { amount, balance, count: seen } = record.data as Moved;
    const before = history.balances.at(-1)!;
    insist(version === history.records.length + 1, `${stream} has a gap`);
    insist(seen === version - 1, `${stream} ${version} was decided after ${seen} events`);
    insist(balance === before, `${stream} ${version} was decided on ${balance}, not ${before}`);
    insist(balance + amount >= 0, `${stream} is overdrawn`);
    history.records.push(record);
    history.balances.push(balance + amount);
  }
  for (const told of tellers.flatMap((teller) => teller.told)) {
    if (told.stream !== FLEETING) checkTold(told, histories.get(told.stream));
  }
  for (const { model, of } of models) checkModel(model, of, histories);
  return count;
}

function checkTold(
  { stream, id, amount, known, executed, refusal }: Told,
  history?: History,
): void {
  const mine = history?.records.filter((record) => record.id === id) ?? [];
  if (refusal !== undefined) {
    insist(mine.length === 0, `${id} was rejected, but is in ${stream}`);
    insist(refusal.count >= known, `${id} was rejected on a stale state`);
    const balance = history?.balances[refusal.count] ?? 0;
    insist(balance === refusal.balance, `${id} was rejected on a balance that never existed`);
    return;
  }
  insist(mine.length === (amount === 0 ? 0 : 1), `${id} is ${mine.length} times in ${stream}`);
  const { version, events } = executed!;
  insist(version >= known, `${stream} went back from ${known} to ${version}`);
  for (const [at, event] of events.entries()) {
    const record = history?.records[version - events.length + at];
    const data = record?.data as Moved | undefined;
    insist(data?.amount === event.amount, `${id} was acknowledged with different events`);
  }
}

function checkModel(model: ReadModel<Entry>, of: RegExp, histories: Map<string, History>): void {
  const wanted = new Map<string, string>();
  for (const [stream, { records, balances }] of histories) {
    const entry: Entry = { sum: balances.at(-1)!, count: records.length };
    if (of.test(stream)) wanted.set(stream, JSON.stringify(entry));
  }
  for (const { key, value } of model.entries()) {
    const text = JSON.stringify(value);
    insist(text === wanted.get(key), `a read model has ${text} of ${key}, not ${wanted.get(key)}`);
    wanted.delete(key);
  }
  insist(wanted.size === 0, `a read model lacks ${[...wanted.keys()]}`);
}
