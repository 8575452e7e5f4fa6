/** The members of `openRaftMember` and of `openRing`, as a killed process leaves them. */
import { openRaftMember, type RaftMember, type RaftMemberOptions } from '@ds/raft';
import { openRing, type Ring } from '@ds/raft/ring';
import type { TypedTransaction } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { defineFormat, type Format, waitUntil } from './format.ts';

type Deposit = { readonly account: string; readonly amount: number };
type Balances = Record<string, number>;
type Bank = Pick<
  RaftMember<Deposit, number, void, Balances>,
  'propose' | 'query' | 'takeSnapshot' | 'close'
>;

function optionsOf(
  directory: string,
  network = new MemoryNetwork(),
  self = 'a',
): RaftMemberOptions {
  const transport = network.join(self);
  return {
    members: ['a'],
    bootstrap: true,
    transport,
    directory,
    segmentBytes: 4_096,
    onProblem: () => {},
  };
}

/** Some deposits are in a snapshot, and the later ones only in the log. */
function bank(name: string, open: (options: RaftMemberOptions) => Promise<Bank>): Format {
  return defineFormat({
    name,
    crash: true,
    open: (directory) => open(optionsOf(directory)),
    async fill(member) {
      for (const account of ['ada', 'zoë', 'ada']) await member.propose({ account, amount: 5 });
      await member.takeSnapshot();
      for (const account of ['ben', 'zoë']) await member.propose({ account, amount: 7 });
    },
    read: (member) => member.query(),
    async update(member, before) {
      await member.propose({ account: 'ada', amount: 1 });
      return { ...before, ada: before.ada! + 1 };
    },
  });
}

/** Earlier releases have logged commands, so these members replay them with `apply`. */
function deposit(balances: Balances, { account, amount }: Deposit): number {
  balances[account] = (balances[account] ?? 0) + amount;
  return balances[account];
}

function depositInStore(balances: TypedTransaction<number>, { account, amount }: Deposit): number {
  const balance = (balances.get(account) ?? 0) + amount;
  balances.put(account, balance);
  return balance;
}

const object = bank('raft-member-object', (options) =>
  openRaftMember({ ...options, initial: {} as Balances, execute: deposit, apply: deposit }),
);

const store = bank('raft-member-store', (options) =>
  openRaftMember({
    ...options,
    openStore: (location) => openLsmStore({ ...location, memtableBytes: 65_536 }),
    execute: depositInStore,
    apply: depositInStore,
    query: (balances): Balances =>
      Object.fromEntries(Array.from(balances.range(), ({ key, value }) => [key, value])),
  }),
);

/** The records of its first runs depend on `applyVersion`. */
const versioned = bank('raft-member-versioned', (options) =>
  openRaftMember({
    ...options,
    initial: {} as Balances,
    execute: deposit,
    apply: deposit,
    applyVersion: 'no fees',
  }),
);

const SMALL_MESSAGE_BYTES = 65_536;

/** A day's sales exceed a log entry, so the command that closes the day is logged as a move. */
const moves = defineFormat({
  name: 'raft-member-moves',
  crash: true,
  open: (directory) =>
    openRaftMember({
      ...optionsOf(directory, new MemoryNetwork({ maxMessageBytes: SMALL_MESSAGE_BYTES })),
      initial: { today: [] as { note: string }[], closed: [] as { note: string }[][] },
      execute(sales, command: { readonly note: string } | 'close') {
        if (command === 'close') {
          sales.closed.push(sales.today);
          sales.today = [];
        } else sales.today.push(command);
      },
    }),
  async fill(member) {
    for (const letter of 'abcdefghij') {
      await member.propose({ note: letter.repeat(SMALL_MESSAGE_BYTES / 8) });
    }
    await member.takeSnapshot();
    await member.propose('close');
  },
  read: (member) => member.query(),
  async update(member, before) {
    await member.propose({ note: 'later' });
    return { ...before, today: [{ note: 'later' }] };
  },
});

async function rosterOf(ring: Ring) {
  await ring.ready();
  await waitUntil('the removals', () => ring.status().leaving.length === 0);
  const { epoch, nodes, down, raft } = ring.status();
  return { epoch, nodes, down, voters: raft.configuration.voters };
}

/** Its only node has seen others join and leave, so a busy machine cannot change its epoch. */
const ring = defineFormat({
  name: 'raft-ring',
  crash: true,
  async open(directory) {
    const network = new MemoryNetwork();
    const founder = await openRing(optionsOf(directory, network));
    const visit = async (self: string): Promise<void> => {
      const options = { ...optionsOf(self, network, self), fileSystem: new MemoryFileSystem() };
      await using visitor = await openRing(options);
      await visitor.ready();
      await founder.remove(self);
    };
    return { founder, visit, close: () => founder.close() };
  },
  async fill({ visit }) {
    for (const self of ['b', 'c']) await visit(self);
  },
  read: ({ founder }) => rosterOf(founder),
  async update({ founder, visit }, before) {
    await visit('d');
    const { epoch } = await rosterOf(founder);
    return { ...before, epoch };
  },
});

export const RAFT_MEMBER_FORMATS: readonly Format[] = [object, store, versioned, moves, ring];
