/** The scenarios as the page presents them. It imports no protocol, so the page loads quickly. */

export type ScenarioId =
  | 'raft'
  | 'paxos'
  | 'single-leader'
  | 'leaderless'
  | 'gossip'
  | 'shard-move'
  | 'two-phase-commit'
  | 'parallel-commit'
  | 'saga'
  | 'crdt'
  | 'vector-clocks'
  | 'planted-bug';

/** The ways in which a disk can misbehave. */
export type DiskFault = 'slow' | 'full' | 'failing';

/** The requests that a visitor can send. */
export interface ClientInfo {
  /** The nodes that take them. */
  readonly nodes: readonly string[];
  /** The text of each one's button, by its name in a link. */
  readonly buttons: Readonly<Record<string, string>>;
}

export interface ScenarioInfo {
  readonly title: string;
  readonly question: string;
  readonly summary: string;
  /** Explains the cells on each node. */
  readonly legend: string;
  /** An experiment for the visitor. */
  readonly challenge: string;
  readonly packages: readonly string[];
  readonly nodes: readonly string[];
  /** The disk faults that the scenario's nodes handle. */
  readonly diskFaults: readonly DiskFault[];
  readonly client?: ClientInfo;
  /** The range of one-way network latency. */
  readonly latencyMs: readonly [min: number, max: number];
  /** Where playback begins, after the nodes have started. */
  readonly startMs: number;
  /** When the workload ends and every fault is repaired. The run continues until it has settled. */
  readonly repairMs: number;
}

const RAFT_LEGEND =
  'Boxes are log entries, coloured by term and filled once committed. The bar is the election timer.';
const READ_WRITE = { write: 'Write', read: 'Read' };
const EVERY_DISK_FAULT: readonly DiskFault[] = ['slow', 'full', 'failing'];

export const CATALOG: Readonly<Record<ScenarioId, ScenarioInfo>> = {
  raft: {
    title: 'Raft',
    question: 'How do five servers agree when their leader dies?',
    summary:
      'The servers elect a leader, which copies each write into their logs. A write is committed once a majority has it, so any two servers can fail.',
    legend: RAFT_LEGEND,
    challenge:
      "Fill the leader's disk, or crash three servers and write. No committed write is lost.",
    packages: ['raft'],
    nodes: ['a', 'b', 'c', 'd', 'e'],
    diskFaults: EVERY_DISK_FAULT,
    client: { nodes: ['a', 'b', 'c', 'd', 'e'], buttons: READ_WRITE },
    latencyMs: [40, 70],
    startMs: 700,
    repairMs: 12_000,
  },
  paxos: {
    title: 'Paxos',
    question: 'How do rival proposers choose one value, without a leader?',
    summary:
      "Five nodes choose each day's lunch. A proposer first collects promises from a majority, then asks them to accept. If a promise reports an earlier vote, the proposer must adopt that value instead of its own.",
    legend: "A green box is a day's chosen lunch. An amber one is only this node's vote.",
    challenge:
      'Crash a proposer between its prepare and its accept. The next one is free to choose.',
    packages: ['paxos'],
    nodes: ['a', 'b', 'c', 'd', 'e'],
    diskFaults: ['slow'],
    client: { nodes: ['a', 'b', 'c', 'd', 'e'], buttons: { propose: 'Propose' } },
    latencyMs: [55, 80],
    startMs: 650,
    repairMs: 9_000,
  },
  'single-leader': {
    title: 'Failover',
    question: 'What happens to a leader that is replaced while it is cut off?',
    summary:
      'One leader ships its log to two followers, and waits for one of them. If the leader goes silent, a monitor promotes a follower, whose higher epoch fences the old leader.',
    legend: 'Boxes are log positions. Filled ones are committed.',
    challenge: 'Crash the monitor and then the leader. Nothing promotes a follower.',
    packages: ['replication'],
    nodes: ['monitor', 'a', 'b', 'c'],
    diskFaults: EVERY_DISK_FAULT,
    client: { nodes: ['a', 'b', 'c'], buttons: READ_WRITE },
    latencyMs: [30, 50],
    startMs: 850,
    repairMs: 10_000,
  },
  leaderless: {
    title: 'Quorums',
    question: 'How does a store without a leader stay up to date?',
    summary:
      'Any replica takes a request and waits for two of the three. Read and write quorums overlap, so a read meets the latest write. Hinted handoff, read repair and anti-entropy update a replica that missed it.',
    legend: 'Boxes are the local copies. An amber one differs from the majority.',
    challenge: 'Crash any one replica: there is no failover pause. Then crash a second.',
    packages: ['replication'],
    nodes: ['a', 'b', 'c'],
    diskFaults: EVERY_DISK_FAULT,
    client: { nodes: ['a', 'b', 'c'], buttons: READ_WRITE },
    latencyMs: [40, 70],
    startMs: 950,
    repairMs: 11_000,
  },
  gossip: {
    title: 'Gossip',
    question: 'Is that node dead, or is only my link to it broken?',
    summary:
      'Each node pings one peer at a time. Without an answer it asks others to try, and only then spreads a suspicion. A suspect that does not refute it in time is declared dead (SWIM).',
    legend: 'Boxes are what a node believes: green is alive, amber suspect, red dead.',
    challenge: 'Cut a node off, and reconnect it as soon as it is suspected. It refutes the rumor.',
    packages: ['gossip'],
    nodes: ['a', 'b', 'c', 'd', 'e'],
    diskFaults: [],
    latencyMs: [40, 60],
    startMs: 600,
    repairMs: 12_000,
  },
  'shard-move': {
    title: 'Shard move',
    question: 'How do keys move to another shard while they are being written?',
    summary:
      'A mover copies the keys e to h from s1 to s2, freezes them briefly, and commits by updating the map. The app routes by its cached map, and a shard rejects requests for keys that it no longer owns.',
    legend: 'Boxes are the keys that a shard stores. Filled ones are served.',
    challenge: 'Crash the mover while keys are frozen. Another router finishes the move.',
    packages: ['shard', 'kv'],
    nodes: ['map', 'mover', 's2', 's1', 'app'],
    diskFaults: ['slow'],
    client: { nodes: ['app'], buttons: READ_WRITE },
    latencyMs: [20, 30],
    startMs: 1_900,
    repairMs: 7_000,
  },
  'two-phase-commit': {
    title: 'Two-phase commit',
    question: 'Can money vanish if the coordinator dies halfway through a transfer?',
    summary:
      'The teller prepares an intent on both shards, then commits by writing one record. If it dies in between, the next transaction that meets an intent waits, and then aborts the transfer.',
    legend: 'A green box is a committed balance. An amber one is an intent, not yet applied.',
    challenge: 'Step to a "commit" message, and crash the teller just before or just after it.',
    packages: ['txn', 'shard'],
    nodes: ['teller', 's2', 'auditor', 's1'],
    diskFaults: ['slow'],
    client: { nodes: ['auditor'], buttons: { audit: 'Audit' } },
    latencyMs: [20, 30],
    startMs: 1_800,
    repairMs: 8_000,
  },
  'parallel-commit': {
    title: 'Parallel commit',
    question: 'Can a transfer commit although its coordinator is dead?',
    summary:
      'In a Raft store no record decides: a transfer is committed once both shards have prepared their parts. If the teller dies, the shards ask each other and finish its work. Each shard is a Raft group, here of one member.',
    legend: 'A green box is a stored balance. An amber one is locked by a prepared part.',
    challenge: 'Step to a "prepare" message. Crash the teller, with or without cutting one link.',
    packages: ['raft-store', 'raft'],
    nodes: ['teller', 's2', 'auditor', 's1'],
    diskFaults: ['slow'],
    client: { nodes: ['auditor'], buttons: { audit: 'Audit' } },
    latencyMs: [30, 45],
    startMs: 300,
    repairMs: 10_000,
  },
  saga: {
    title: 'Saga',
    question: 'How is an order undone across three services?',
    summary:
      'The shop reserves stock, charges the card and books a parcel, and logs each step. If a step is refused, it compensates the earlier ones in reverse. After a crash it resumes from its log.',
    legend: 'Boxes are orders: green is done, blue in progress, amber compensated.',
    challenge: 'Cut the link to payment while a charge is answered. The retry charges only once.',
    packages: ['saga'],
    nodes: ['shop', 'shipping', 'payment', 'stock'],
    diskFaults: ['slow'],
    client: { nodes: ['shop'], buttons: { order: 'Order' } },
    latencyMs: [70, 100],
    startMs: 250,
    repairMs: 10_000,
  },
  crdt: {
    title: 'CRDT',
    question: 'How do offline edits merge without a conflict?',
    summary:
      'Three people edit one shopping list, and no edit waits for the network. Replicas that have received the same edits show the same text, in whatever order the edits arrived.',
    legend: 'Boxes are the words of each copy, coloured by author.',
    challenge: 'Cut only the link between alice and bob. Their edits travel through carol.',
    packages: ['crdt'],
    nodes: ['alice', 'bob', 'carol'],
    diskFaults: ['slow'],
    client: { nodes: ['alice', 'bob', 'carol'], buttons: { add: 'Add word' } },
    latencyMs: [90, 150],
    startMs: 250,
    repairMs: 8_000,
  },
  'vector-clocks': {
    title: 'Vector clocks',
    question: 'Which event came first, if the clocks disagree?',
    summary:
      'Each node counts its own events, and merges the counts in every message that it receives. Comparing two vectors tells whether one event could have caused the other. Wall clocks cannot.',
    legend: 'Boxes are the vector: how many events of each node this node knows of.',
    challenge: 'Set any clock ahead. Messages seem to arrive before they were sent.',
    packages: ['clock'],
    nodes: ['a', 'b', 'c'],
    diskFaults: ['slow'],
    client: { nodes: ['a', 'b', 'c'], buttons: { send: 'Send' } },
    latencyMs: [150, 350],
    startMs: 150,
    repairMs: 8_000,
  },
  'planted-bug': {
    title: 'Find a bug',
    question: 'Can the simulator find a bug that needs bad luck?',
    summary:
      'This Raft has a planted bug: a leader confirms its role only for the first read of its term. The simulator tries random faults until the checker objects, then removes every fault and request that the failure does not need.',
    legend: RAFT_LEGEND,
    challenge: 'Remove a fault, or switch the bug off. The violation disappears.',
    packages: ['sim', 'raft'],
    nodes: ['a', 'b', 'c'],
    diskFaults: EVERY_DISK_FAULT,
    client: { nodes: ['a', 'b', 'c'], buttons: READ_WRITE },
    latencyMs: [40, 40],
    startMs: 700,
    repairMs: 7_000,
  },
};

export const SCENARIO_IDS = Object.keys(CATALOG) as readonly ScenarioId[];

export function meanLatencyMs({ latencyMs: [min, max] }: ScenarioInfo): number {
  return (min + max) / 2;
}
