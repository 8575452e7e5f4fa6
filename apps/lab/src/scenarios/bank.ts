/** The clients of both commit protocols: a teller who transfers, and an auditor who adds up. */
import { sleep } from '@ds/clock';
import { type BankInput, type BankOutput, checkBank, History, type NodeEnvironment } from '@ds/sim';
import type { DistributedTransactions } from '@ds/txn';
import { codeOf, textOf } from '../machine.ts';
import type { Check } from '../recording.ts';
import type { Stage } from '../stage.ts';

/** The account that each shard stores. */
export const ACCOUNTS: Readonly<Record<string, string>> = { s1: 'alice', s2: 'bob' };
/** The balance of an account that has not been written. */
export const OPENING = 100;

export const balanceOf = (value: Uint8Array | undefined): number =>
  value ? Number(textOf(value)) : OPENING;

export type Transactions = Pick<DistributedTransactions<'text'>, 'run'>;

export interface Bank {
  /** How many transfers the teller has begun. */
  transfers(): number;
  /** How many of them have finished their reads, and so have begun to commit. */
  commits(): number;
  /** Runs the audit that a visitor has asked for. */
  audit(node: string): Promise<void>;
  /** Whether an audit has begun and ended since the repair. */
  hasFinalAudit(): boolean;
  /** Checks that every audit has found the same total. */
  atomicity(): Check;
}

/** Adds the nodes `teller` and `auditor`. */
export function addBank(
  stage: Stage,
  open: (environment: NodeEnvironment) => Promise<Transactions>,
): Bank {
  const history = new History<BankInput, BankOutput>();
  let hasFinalAudit = false;

  /** Adds a node that repeats `work` with a pause. */
  const addClient = (
    id: string,
    role: string,
    pauseMs: number,
    work: (bank: Transactions, state: { doing: string }) => Promise<void>,
  ) =>
    stage.addNodes(
      [id],
      async (environment) => {
        const [bank, state] = [await open(environment), { doing: 'idle' }];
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
  const committing = new Set<number>();
  addClient('teller', 'coordinator', 700, async (bank, state) => {
    if (stage.isRepaired) return;
    const number = ++transfers;
    const amount = 10 * (1 + (number % 3));
    const [from, to] = number % 2 === 1 ? (['alice', 'bob'] as const) : (['bob', 'alice'] as const);
    state.doing = `${amount} from ${from} to ${to}`;
    stage.note('protocol', 'teller', `The teller begins to transfer ${state.doing}`);
    const call = history.call({ kind: 'transfer', from, to, amount }, 'teller');
    await bank.run(async (tx) => {
      const [source = OPENING, target = OPENING] = await Promise.all([tx.get(from), tx.get(to)]);
      await tx.put(from, `${Number(source) - amount}`);
      await tx.put(to, `${Number(target) + amount}`);
      committing.add(number);
    });
    call.returned({});
    stage.note('protocol', 'teller', 'The teller learns that its transfer is committed', 'good');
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

  return {
    transfers: () => transfers,
    commits: () => committing.size,
    audit(node) {
      stage.note('protocol', node, 'You ask the auditor to read both accounts', 'violet');
      return auditors(node)!.runOnce();
    },
    hasFinalAudit: () => hasFinalAudit,
    atomicity() {
      const total = 2 * OPENING;
      const audits = history.operations.filter(({ output }) => output?.balances).length;
      const [violation] = checkBank(history.operations, { total, allowNegative: true }).violations;
      const detail = violation?.message ?? `Each of ${audits} audits found a total of ${total}.`;
      return { property: 'Atomicity', holds: violation === undefined, detail };
    },
  };
}
