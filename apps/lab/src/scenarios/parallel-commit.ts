/**
 * The transfers of two-phase-commit.ts on a Raft store, where no record decides: a transaction is
 * committed once all its parts are prepared. The script kills the coordinator twice, first when
 * both parts are prepared, and then when only one is.
 */
import type { ShardServer } from '@ds/raft-store/internal';
import type { Cell, Check } from '../recording.ts';
import type { Scenario } from '../stage.ts';
import { ACCOUNTS, addBank, balanceOf, OPENING } from './bank.ts';
import { openCoordinator, SHARDS, serveShard } from './raft-store.ts';
import { storeLabels } from './raft-store-messages.ts';

interface Account {
  readonly balance: number;
  /** The prepared part that has locked it, with the balance that it would write. */
  readonly part?: { readonly id: string; readonly balance: number } | undefined;
}

function accountOf({ machine: { state, reader } }: ShardServer, shard: string): Account {
  // A shard stores a user's key behind the letter of its data space.
  const key = `d${ACCOUNTS[shard]}`;
  const [prepared] = state.locks.writersOf(key);
  return {
    balance: balanceOf(state.item(reader, key)?.value),
    part: prepared && {
      id: prepared.transaction.id,
      balance: balanceOf(prepared.commit.writes[0]!.value),
    },
  };
}

function cellOf(name: string, { balance, part }: Account): Cell {
  if (part === undefined) return { text: `${name} ${balance}`, tone: 'good' };
  return { text: `${name} ${balance} → ${part.balance}`, tone: 'warn', isTentative: true };
}

export const parallelCommit: Scenario = (stage) => {
  /** The latest state of each shard. It outlasts a crash, as the shard's log does. */
  const accounts = new Map<string, Account>(SHARDS.map((id) => [id, { balance: OPENING }]));
  /** By transaction and shard: the amount that a prepared part adds to its account. */
  const prepared = new Map<string, Map<string, number>>();
  const told = new Set<string>();
  /** Both shards may recover one transaction, and a restarted shard replays its log. */
  const tellOnce = (id: string, ...note: Parameters<typeof stage.note>): void => {
    if (!told.has(`${id} ${note[2]}`)) stage.note(...note);
    told.add(`${id} ${note[2]}`);
  };
  const warnOf = (node: string) => (problem: string) => stage.alert(node, problem);

  function onInquiry(shard: string, id: string, answer: string): void {
    if (answer === 'prepared') {
      const text = `The lock has lasted too long, so a recovery asks ${shard}: its part is prepared`;
      tellOnce(id, 'protocol', shard, text, 'violet');
    } else if (answer === 'aborted' && !prepared.get(id)?.has(shard)) {
      const text = `${shard} never got its part. It records "aborted", and will refuse a late prepare`;
      tellOnce(id, 'protocol', shard, text, 'warn');
    }
  }

  const shards = stage.addNodes(
    SHARDS,
    (environment) => {
      const { self } = environment;
      const listener = { onProblem: warnOf(self), onInquiry: onInquiry.bind(undefined, self) };
      return serveShard(environment, listener);
    },
    (_server, id) => {
      const account = accounts.get(id)!;
      const detail = account.part ? 'prepared, locked' : 'no lock';
      return { role: 'shard', detail, cells: [cellOf(ACCOUNTS[id]!, account)] };
    },
  );

  function observe(shard: string, { balance, part }: Account): void {
    const before = accounts.get(shard)!.part;
    accounts.set(shard, { balance, part });
    if (before && before.id !== part?.id) {
      const verb = balance === before.balance ? 'applies' : 'discards';
      tellOnce(before.id, 'protocol', shard, `${shard} ${verb} its part, and unlocks`);
    }
    if (part === undefined || prepared.get(part.id)?.has(shard)) return;
    const parts = (prepared.get(part.id) ?? new Map()).set(shard, part.balance - balance);
    prepared.set(part.id, parts);
    stage.note('protocol', shard, `${shard} prepares its part, and locks ${ACCOUNTS[shard]}`);
    if (parts.size < SHARDS.length) return;
    const text = 'Both parts are prepared, so the transfer is committed. No record says so';
    stage.note('protocol', shard, text, 'good');
  }
  // The world calls an invariant after every event. This one only observes.
  stage.world.always('the accounts', () => {
    for (const id of SHARDS) {
      const server = shards(id);
      if (server && !server.machine.isApplying) observe(id, accountOf(server, id));
    }
    return undefined;
  });

  /** The final balances must result from exactly the transfers that were prepared on both shards. */
  function commitRule(): Check {
    const committed = [...prepared.values()].filter(({ size }) => size === SHARDS.length);
    const expected = SHARDS.map((id) =>
      committed.reduce((balance, parts) => balance + parts.get(id)!, OPENING),
    ).join(' and ');
    const found = SHARDS.map((id) => accounts.get(id)!.balance).join(' and ');
    const holds = found === expected;
    const detail = holds
      ? `Exactly the transfers that were prepared on both shards took effect: ${committed.length} of ${prepared.size}.`
      : `The transfers that were prepared on both shards leave ${expected}, but the shards have ${found}.`;
    return { property: 'Commit rule', holds, detail };
  }

  const bank = addBank(stage, (environment) =>
    openCoordinator(environment, warnOf(environment.self)),
  );
  const isLocked = (id: string): boolean => accounts.get(id)!.part !== undefined;
  return {
    label: storeLabels(),
    call: bank.audit,
    async script({ wait, until, inject }) {
      const recoverWithoutTeller = async (): Promise<void> => {
        await inject({ kind: 'crash', node: 'teller' });
        await until(() => !SHARDS.some(isLocked));
        await wait(500);
      };
      await until(() => bank.commits() === 2);
      await until(() => SHARDS.every(isLocked));
      await recoverWithoutTeller();
      await inject({ kind: 'restart', node: 'teller' });

      await until(() => bank.commits() === 4);
      await inject({ kind: 'cut', node: 'teller', peer: 's2' });
      await until(() => isLocked('s1'));
      await recoverWithoutTeller();
      await inject({ kind: 'heal', node: 'teller', peer: 's2' });
      await inject({ kind: 'restart', node: 'teller' });
    },
    isSettled: () => bank.hasFinalAudit() && !SHARDS.some(isLocked),
    checks: () => [bank.atomicity(), commitRule()],
  };
};
