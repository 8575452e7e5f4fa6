/**
 * Raft-aware fault injection. It targets leaders and nodes in mid-election, which random faults
 * rarely hit. Each seed selects the fault kinds and their rate.
 */
import type { World } from '@ds/sim';
import type { MemberChange } from '../../src/configuration/configuration.ts';
import type { RaftNodeHandle } from '../../src/node/open-node.ts';

export interface NemesisOptions {
  readonly world: World;
  /** All nodes, whether currently members or not. */
  readonly members: readonly string[];
  readonly random: () => number;
  readonly electionTimeoutMs: number;
  readonly untilMs: number;
  /** Disables membership changes. */
  readonly keepsMembers: boolean;
  readonly running: () => ReadonlyMap<string, { readonly node: RaftNodeHandle }>;
}

type Fault = (options: NemesisOptions) => void;

const faults: readonly Fault[] = [
  quickRestart,
  blackout,
  isolateLeader,
  transfer,
  transferAndIsolate,
  changeMembers,
  disruptMemberChange,
  hangDisk,
  proposeInvalid,
  suspend,
];

const CHANGES: readonly Fault[] = [changeMembers, disruptMemberChange];

/**
 * Injects faults until `untilMs`. Call the returned function after every event, because some faults
 * wait for a particular state.
 */
export function nemesis(options: NemesisOptions): () => void {
  const { world, random, untilMs, electionTimeoutMs } = options;
  const drawn = faults
    .filter(() => random() < 0.5)
    .filter((strike) => !(options.keepsMembers && CHANGES.includes(strike)));
  const everyMs = electionTimeoutMs * [0.3, 1, 4][Math.floor(random() * 3)]!;
  const next = (): void => {
    world.after(everyMs * 2 * random(), () => {
      if (world.now >= untilMs) return;
      drawn[Math.floor(random() * drawn.length)]!(options);
      next();
    });
  };
  if (drawn.length > 0 && random() < 0.7) next();
  const ambushes = [targetVoters, targetLeaders].filter(() => random() < 0.5);
  const watching = ambushes.map((ambush) => ambush(options));
  return () => {
    if (world.now < untilMs) for (const watch of watching) watch();
  };
}

/** Targets members that have just granted a vote. */
function targetVoters(options: NemesisOptions): () => void {
  const { random, running } = options;
  const seen = new Map<string, string>();
  return () => {
    for (const [id, { node }] of running()) {
      const { term, votedFor } = node.core.status();
      const vote = `${term} ${votedFor}`;
      if (seen.get(id) === vote) continue;
      seen.set(id, vote);
      if (votedFor === undefined || votedFor === id || random() > 0.3) continue;
      disruptSoon(options, id, random() * random() * 60);
    }
  };
}

/** Targets new leaders before they have replicated much of their log. */
function targetLeaders(options: NemesisOptions): () => void {
  const { random, running, electionTimeoutMs } = options;
  let term = 0;
  return () => {
    for (const [id, { node }] of running()) {
      if (node.core.role !== 'leader' || node.core.term <= term) continue;
      term = node.core.term;
      // Immediately, while its first entry is only local; or later, while it repairs followers.
      disruptSoon(options, id, random() < 0.5 ? 0 : random() * random() * electionTimeoutMs);
    }
  };
}

/** Briefly crashes or partitions a member. */
function disruptSoon(options: NemesisOptions, id: string, delayMs: number): void {
  const { world, members, random, electionTimeoutMs } = options;
  world.after(delayMs, () => {
    if (random() < 0.5) {
      turnOffAndOn(world, id, random() * [1, 10, electionTimeoutMs * 3][Math.floor(random() * 3)]!);
      return;
    }
    world.partition([[id], members.filter((other) => other !== id)]);
    world.after(electionTimeoutMs * 3 * random(), () => world.heal());
  });
}

function turnOffAndOn(world: World, id: string, forMs: number): void {
  if (world.node(id).state !== 'running') return;
  world.crash(id);
  world.after(forMs, () => {
    if (world.node(id).state === 'crashed') world.restart(id);
  });
}

/** Restarts a member so quickly that messages in flight still reach it. */
function quickRestart({ world, members, random }: NemesisOptions): void {
  const id = members[Math.floor(random() * members.length)]!;
  turnOffAndOn(world, id, random() * 10);
}

/** Crashes all members simultaneously. */
function blackout({ world, members, random }: NemesisOptions): void {
  for (const id of members) world.crash(id);
  for (const id of members) {
    world.after(random() * 100, () => {
      if (world.node(id).state === 'crashed') world.restart(id);
    });
  }
}

/** Partitions the leader from its peers but not from its clients. */
function isolateLeader(options: NemesisOptions): void {
  const { world, members, random, electionTimeoutMs } = options;
  const leader = leaderOf(options);
  if (leader === undefined) return;
  const others = members.filter((id) => id !== leader);
  if (random() < 0.7) world.partition([[leader], others]);
  else for (const id of others) world.block(id, leader);
  world.after(electionTimeoutMs * 4 * random(), () => world.heal());
}

function transfer(options: NemesisOptions): void {
  const leader = leaderOf(options);
  if (leader === undefined) return;
  options
    .running()
    .get(leader)!
    .node.transferLeadership()
    .catch(() => {});
}

/** Transfers leadership and isolates the old leader before it learns the outcome. */
function transferAndIsolate(options: NemesisOptions): void {
  const leader = leaderOf(options);
  if (leader === undefined) return;
  const { world, members, random, electionTimeoutMs } = options;
  transfer(options);
  world.after(1 + random() * 4, () => {
    world.partition([[leader], members.filter((id) => id !== leader)]);
    world.after(electionTimeoutMs * 2 * random(), () => world.heal());
  });
}

/** Adds, removes, promotes or demotes one or several members. */
function changeMembers(options: NemesisOptions): void {
  const { random, members } = options;
  const leader = leaderOf(options);
  if (leader === undefined) return;
  const { node } = options.running().get(leader)!;
  const changes: MemberChange[] = [];
  const several = random() < 0.6 ? 1 : members.length;
  for (let i = 0; i < several; i += 1) {
    const id = members[Math.floor(random() * members.length)]!;
    const type = (['voter', 'voter', 'learner', 'remove'] as const)[Math.floor(random() * 4)]!;
    changes.push({ type, id });
  }
  node.changeMembers(changes).catch(() => {});
}

/** Partitions or crashes a leader during a membership change. */
function disruptMemberChange(options: NemesisOptions): void {
  const leader = leaderOf(options);
  if (leader === undefined) return;
  changeMembers(options);
  disruptSoon(options, leader, options.random() * options.random() * 20);
}

/** Stalls the leader's disk temporarily. */
function hangDisk(options: NemesisOptions): void {
  const leader = leaderOf(options);
  if (leader === undefined) return;
  const { world, random, electionTimeoutMs } = options;
  const { disk } = world.node(leader);
  const hangMs = electionTimeoutMs * (1 + 5 * random());
  disk.configure({ sync: { minMs: hangMs, meanMs: hangMs, maxMs: hangMs } });
  world.after(hangMs, () => disk.configure({ sync: { minMs: 0.1, meanMs: 0.5, maxMs: 5 } }));
}

/** Suspends the leader's host long enough for another election. */
function suspend(options: NemesisOptions): void {
  const leader = leaderOf(options);
  if (leader === undefined) return;
  const { world, random, electionTimeoutMs } = options;
  world.suspend(leader);
  world.after(10 + electionTimeoutMs * 6 * random(), () => world.resume(leader));
}

/** Proposes malformed input and commands that the state machine rejects. */
function proposeInvalid(options: NemesisOptions): void {
  const leader = leaderOf(options);
  if (leader === undefined) return;
  const { node } = options.running().get(leader)!;
  const bytes = Uint8Array.of(1);
  const tag = { session: 1, sequence: 2 ** 50, acknowledged: 0 };
  const key = 'k'.repeat(20_000);
  const attempts = [
    () => node.propose('hello' as never),
    () => node.propose(bytes),
    () => node.propose(bytes, { tag }),
    () => node.propose(new TextEncoder().encode(JSON.stringify({ kind: 'put', key, value: '' }))),
    () => node.changeMembers([{ type: 'voter', id: '' }]),
  ];
  attempts[Math.floor(options.random() * attempts.length)]!().catch(() => {});
}

function leaderOf({ running }: NemesisOptions): string | undefined {
  for (const [id, { node }] of running()) if (node.core.role === 'leader') return id;
  return undefined;
}
