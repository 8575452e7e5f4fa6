/** Transfers between accounts on two shards, and audits that must always find the same total. */
import { decodeStored, isReservedKey, type Stored } from '@ds/kv/internal';
import type { NodeEnvironment } from '@ds/sim';
import { openTransactions } from '@ds/txn';
import { printBytes } from '../contents.ts';
import { textOf } from '../machine.ts';
import type { Cell, Label } from '../recording.ts';
import type { Scenario } from '../stage.ts';
import { ACCOUNTS, addBank, balanceOf } from './bank.ts';
import { type Access, kvLabels, openRouter, serveShard } from './shards.ts';

const isRecord = (key: Uint8Array): boolean => isReservedKey(key) && textOf(key).includes('r/');

async function openBank(environment: NodeEnvironment) {
  const { clock, random } = environment;
  const kv = await openRouter(environment, 's1', ['b']);
  const limits = { recoveryMs: 1_000, timeoutMs: 4_000, asyncContext: false };
  return openTransactions({ kv, encoding: 'text', clock, random, ...limits });
}

function describe({ type, key, value }: Access): Label | undefined {
  if (isRecord(key)) {
    if (type === 'get') return { text: 'outcome?', tone: 'violet' };
    const state = value && decodeStored(key, value).type;
    if (state === 'committed') return { text: 'commit', tone: 'accent' };
    return { text: state === 'pending' ? 'pending' : 'delete record', tone: 'warn' };
  }
  if (key[0] === 0) return undefined;
  if (type === 'get') return { text: `read ${textOf(key)}`, tone: 'violet' };
  const isIntent = value !== null && decodeStored(key, value).type === 'intent';
  return isIntent ? { text: 'prepare', tone: 'warn' } : { text: 'apply', tone: 'accent' };
}

function printKey(key: Uint8Array): string {
  if (isRecord(key)) return "the transaction's record";
  return key[0] === 0 ? 'a system key' : textOf(key);
}

function printValue(key: Uint8Array, value: Uint8Array): string {
  if (key[0] === 0 && !isRecord(key)) return printBytes(value);
  const stored = decodeStored(key, value);
  if (stored.type === 'value') return textOf(stored.value);
  if (stored.type !== 'intent') return stored.type;
  return `an intent, ${balanceOf(stored.before)} → ${balanceOf(stored.after)}`;
}

function cellOf(account: string, stored: Stored | undefined): Cell {
  if (stored?.type === 'intent') {
    const text = `${account} ${balanceOf(stored.before)} → ${balanceOf(stored.after)}`;
    return { text, tone: 'warn', isTentative: true };
  }
  const balance = balanceOf(stored?.type === 'value' ? stored.value : undefined);
  return { text: `${account} ${balance}`, tone: 'good' };
}

export const twoPhaseCommit: Scenario = (stage) => {
  const shards = stage.addNodes(['s1', 's2'], serveShard, (_read, id) => {
    const record = recordsOn(id).at(-1);
    return {
      role: 'shard',
      detail: record ? `record: ${record}` : 'no record',
      cells: [cellOf(ACCOUNTS[id]!, accountOn(id))],
      news: newsOf(id),
    };
  });
  function accountOn(id: string): Stored | undefined {
    const entry = shards(id)?.()?.find(({ key }) => textOf(key) === ACCOUNTS[id]);
    return entry && decodeStored(entry.key, entry.value);
  }
  /** The balance that each shard's latest intent would replace. */
  const balancesBefore = new Map<string, number>();
  function newsOf(id: string): string {
    const stored = accountOn(id);
    if (stored?.type === 'intent') {
      balancesBefore.set(id, balanceOf(stored.before));
      return `${id} is prepared: an intent holds the old and the new balance`;
    }
    const balance = balanceOf(stored?.type === 'value' ? stored.value : undefined);
    if (balance !== balancesBefore.get(id)) return '';
    return `The intent on ${id} has no commit record, and is rolled back`;
  }
  function recordsOn(id: string): string[] {
    // A shard stores a reserved key behind a prefix of its own.
    const entries =
      shards(id)?.()?.filter(({ key }) => /txn\/(@\d+\/)?r\//.test(textOf(key))) ?? [];
    return entries.map(({ key, value }) => decodeStored(key, value).type);
  }

  const bank = addBank(stage, openBank);
  const isPrepared = (id: string): boolean => accountOn(id)?.type === 'intent';
  return {
    label: kvLabels({ describe, printKey, printValue }),
    call: bank.audit,
    async script({ wait, until, inject }) {
      await until(() => bank.transfers() === 2);
      await until(() => isPrepared('s1') && isPrepared('s2'));
      await inject({ kind: 'crash', node: 'teller' });
      await wait(3_000);
      await inject({ kind: 'restart', node: 'teller' });
    },
    isSettled: bank.hasFinalAudit,
    checks: () => [bank.atomicity()],
  };
};
