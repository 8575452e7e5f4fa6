/** Transfers between accounts on two shards, and audits that must always find the same total. */
import { sleep } from '@ds/clock';
import { decodeStored, isReservedKey, type Stored } from '@ds/kv/intents';
import { type BankInput, type BankOutput, checkBank, History, type NodeEnvironment } from '@ds/sim';
import { openTransactions } from '@ds/txn';
import { codeOf, textOf } from '../machine.ts';
import type { Cell, Label } from '../recording.ts';
import type { Scenario } from '../stage.ts';
import { type Access, kvLabels, openRouter, serveShard } from './shards.ts';

const ACCOUNTS: Readonly<Record<string, string>> = { s1: 'alice', s2: 'bob' };
/** The balance of an account that has not been written. */
const OPENING = 100;

const balanceOf = (value: Uint8Array | undefined): number =>
  value ? Number(textOf(value)) : OPENING;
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

function cellOf(account: string, stored: Stored | undefined): Cell {
  if (stored?.type === 'intent') {
    const text = `${account} ${balanceOf(stored.before)} → ${balanceOf(stored.after)}`;
    return { text, tone: 'warn', isTentative: true };
  }
  const balance = balanceOf(stored?.type === 'value' ? stored.value : undefined);
  return { text: `${account} ${balance}`, tone: 'good' };
}

export const twoPhaseCommit: Scenario = (stage) => {
  const history = new History<BankInput, BankOutput>();
  let hasFinalAudit = false;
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

  /** Adds a node that repeats `work` with a pause. */
  const addClient = (
    id: string,
    role: string,
    pauseMs: number,
    work: (bank: Awaited<ReturnType<typeof openBank>>, state: { doing: string }) => Promise<void>,
  ) =>
    stage.addNodes(
      [id],
      async (environment) => {
        const [bank, state] = [await openBank(environment), { doing: 'idle' }];
        const runOnce = async (): Promise<void> => {
          await work(bank, state).catch((error: unknown) => {
            const outcome = codeOf(error) === 'TXN_UNCERTAIN' ? 'has an unknown outcome' : 'fails';
            stage.note('request', id, `The ${id}'s transaction ${outcome}`, 'warn');
          });
          state.doing = 'idle';
        };
        environment.clock.setTimer(pauseMs / 4, async () => {
          for (; ; await sleep(environment.clock, pauseMs)) await runOnce();
        });
        return { state, runOnce };
      },
      ({ state: { doing } }) => ({
        role,
        tone: doing === 'idle' ? 'quiet' : 'accent',
        detail: doing,
      }),
    );

  let transfers = 0;
  addClient('teller', 'coordinator', 700, async (bank, state) => {
    if (stage.isRepaired) return;
    transfers += 1;
    const amount = 10 * (1 + (transfers % 3));
    const [from, to] =
      transfers % 2 === 1 ? (['alice', 'bob'] as const) : (['bob', 'alice'] as const);
    state.doing = `${amount} from ${from} to ${to}`;
    stage.note('protocol', 'teller', `The teller begins to transfer ${state.doing}`);
    const call = history.call({ kind: 'transfer', from, to, amount }, 'teller');
    await bank.run(async (tx) => {
      const [source = OPENING, target = OPENING] = await Promise.all([tx.get(from), tx.get(to)]);
      await tx.put(from, `${Number(source) - amount}`);
      await tx.put(to, `${Number(target) + amount}`);
    });
    call.returned({});
    stage.note('protocol', 'teller', `The transfer of ${amount} is committed`, 'good');
  });
  const auditors = addClient('auditor', 'reader', 800, async (bank, state) => {
    const isFinal = stage.isRepaired;
    state.doing = 'reading both accounts';
    const call = history.call({ kind: 'read' }, 'auditor');
    const read = await bank.run((tx) => Promise.all([tx.get('alice'), tx.get('bob')]));
    const [alice, bob] = [Number(read[0] ?? OPENING), Number(read[1] ?? OPENING)];
    call.returned({ balances: { alice, bob } });
    hasFinalAudit ||= isFinal;
    stage.note('protocol', 'auditor', `The audit finds ${alice} + ${bob} = ${alice + bob}`, 'good');
  });

  const isPrepared = (id: string): boolean => accountOn(id)?.type === 'intent';
  return {
    label: kvLabels(describe),
    call(node) {
      stage.note('protocol', node, 'You ask the auditor to read both accounts', 'violet');
      return auditors(node)!.runOnce();
    },
    async script({ wait, until, inject }) {
      await until(() => transfers === 2);
      await until(() => isPrepared('s1') && isPrepared('s2'));
      await inject({ kind: 'crash', node: 'teller' });
      await wait(3_000);
      await inject({ kind: 'restart', node: 'teller' });
    },
    isSettled: () => hasFinalAudit,
    checks() {
      const total = 2 * OPENING;
      const audits = history.operations.filter(({ output }) => output?.balances).length;
      const [violation] = checkBank(history.operations, { total, allowNegative: true }).violations;
      const detail = violation?.message ?? `Each of ${audits} audits found a total of ${total}.`;
      return [{ property: 'Atomicity', holds: violation === undefined, detail }];
    },
  };
};
